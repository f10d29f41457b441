package io.scrimplb.membership.wire;

import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.NamedEndpoint;
import io.scrimplb.seed.io.IpLiteral;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Checks applications; see {@link Application} for the rules. */
public final class ApplicationRules {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,64}");
    private static final Pattern ENDPOINT =
            Pattern.compile("[A-Za-z0-9._:\\[\\]-]{1," + NamedEndpoint.MAX_NAME_CHARS + "}");
    private static final Pattern IDENTITY = Pattern.compile(NAME.pattern() + "(?:/" + ENDPOINT.pattern() + ")?");
    private static final Pattern LABEL = Pattern.compile("[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?");
    /** Printable ASCII without space, {@code ?} and {@code #}: the characters of a path in a request line. */
    private static final Pattern PATH = Pattern.compile("/[\\x21-\\x22\\x24-\\x3e\\x40-\\x7e]*");

    private static final Pattern VERSION = Pattern.compile("[\\x20-\\x7e]{1,64}");
    private static final Pattern IN_PATH = Pattern.compile("[A-Za-z0-9._-]{1," + Branch.MAX_NAME_CHARS + "}");
    private static final Pattern ADDRESS = Pattern.compile("[A-Za-z0-9._:%-]{1,253}");
    private static final Pattern PEM = Pattern.compile("[\\x20-\\x7e\\r\\n\\t]{1," + WireLimits.CA_CHARS + "}");
    private static final Pattern SETTINGS =
            Pattern.compile("[\\x20-\\x7e]{1," + WireLimits.SETTINGS_PIECES * WireLimits.STRING_CHARS + "}");
    /** Maximum HSTS lifetime of ten years. A larger value is probably a mistake. */
    private static final long MAX_HSTS_SECONDS = 10L * 365 * 24 * 3600;

    private static final int MAX_PORT = 65_535;
    private static final int MAX_WEIGHT = 1000;

    private ApplicationRules() {}

    /** Returns whether the string is a valid application name. */
    static boolean isName(String name) {
        return NAME.matcher(name).matches();
    }

    /** Returns whether the string is a valid application name or endpoint {@link Application#identity()}. */
    static boolean isNameOrIdentity(String text) {
        return IDENTITY.matcher(text).matches();
    }

    /** Returns whether the string could be an IP address or a host name. */
    static boolean isAddress(String address) {
        return ADDRESS.matcher(address).matches();
    }

    /** Returns a phrase that describes the first violated rule, or empty if the application is valid. */
    public static Optional<String> broken(Application application) {
        Branch branch = application.branch();
        if (!isName(application.name())) {
            return Optional.of("its name must be 1 to 64 letters, digits, '.', '_' or '-'");
        }
        Integer listenPort = application.listenPort();
        if (listenPort != null && !isPort(listenPort)) {
            return Optional.of("listen-port " + listenPort + " is not between 1 and " + MAX_PORT);
        }
        NamedEndpoint endpoint = application.endpoint();
        if (endpoint != null && (mismatch(ENDPOINT, endpoint.name()) || mismatch(ADDRESS, endpoint.host()))) {
            return Optional.of("the name or the address of its endpoint is not valid");
        }
        if (!isPort(application.applicationPort())
                && (application.hasPort()
                        || (endpoint == null && application.options().settings() == null))) {
            return Optional.of(
                    "application-port " + application.applicationPort() + " is not between 1 and " + MAX_PORT);
        }
        if (application.weight() < 0 || application.weight() > MAX_WEIGHT) {
            return Optional.of("weight " + application.weight() + " is not between 0 and " + MAX_WEIGHT);
        }
        Optional<String> domains = brokenDomains(application.domains());
        if (domains.isPresent()) {
            return domains;
        }
        Optional<String> paths = brokenPaths(application.paths());
        if (paths.isPresent()) {
            return paths;
        }
        if (mismatch(VERSION, application.version())) {
            return Optional.of("version must be 1 to 64 printable characters");
        }

        return brokenOptions(application.options()).or(() -> branch == null ? Optional.empty() : brokenBranch(branch));
    }

    private static Optional<String> brokenBranch(Branch branch) {
        if (branch.path().size() > Branch.MAX_LEVELS) {
            return Optional.of("it came through more than " + Branch.MAX_LEVELS + " load balancers");
        }
        if (branch.path().isEmpty() || branch.path().stream().anyMatch(name -> mismatch(IN_PATH, name))) {
            return Optional.of("the path of its branch is not a list of load balancers");
        }
        boolean counted = branch.endpoints() >= 1
                && branch.endpoints() <= Branch.MAX_ENDPOINTS
                && branch.weight() >= 0
                && branch.weight() <= Branch.MAX_WEIGHT;
        return counted
                ? Optional.empty()
                : Optional.of("its branch has an endpoint count or a weight that is out of range");
    }

    private static Optional<String> brokenOptions(ApplicationOptions options) {
        ApplicationOptions.BackendTls tls = options.backendTls();
        if (tls != null) {
            if (tls.insecure() && tls.ca() != null) {
                return Optional.of("'insecure' cannot be combined with 'ca', because the CA would be ignored");
            }
            if (tls.serverName() != null
                    && (tls.serverName().startsWith("*")
                            || tls.serverName().startsWith("[")
                            || !isDomain(tls.serverName()))) {
                return Optional.of("server-name is not a lower-case host name");
            }
            if (mismatch(PEM, tls.ca())) {
                return Optional.of("'ca' must be 1 to " + WireLimits.CA_CHARS + " characters of PEM");
            }
        }
        ApplicationOptions.Hsts hsts = options.hsts();
        if (hsts != null && (hsts.maxAgeSeconds() < 0 || hsts.maxAgeSeconds() > MAX_HSTS_SECONDS)) {
            return Optional.of("'hsts.max-age' must be between 0 and " + MAX_HSTS_SECONDS + " seconds");
        }
        String settings = options.settings();
        if (settings != null && (mismatch(SETTINGS, settings) || !SettingsSize.fits(settings))) {
            return Optional.of("its settings must be 1 to " + WireLimits.SETTINGS_CHARS + " ASCII characters");
        }
        if (options.compatibleWith().size() > WireLimits.COMPATIBLE_WITH
                || options.compatibleWith().stream().anyMatch(range -> mismatch(VERSION, range))) {
            return Optional.of("'compatible-with' must have at most " + WireLimits.COMPATIBLE_WITH
                    + " entries of 1 to 64 printable characters");
        }
        ApplicationOptions.Content content = options.content();
        if (content != null
                && (mismatch(NAME, content.id())
                        || content.substitutes().size() > ApplicationOptions.Content.MAX_SUBSTITUTES
                        || content.substitutes().stream().anyMatch(file -> file.length() > WireLimits.PATH_CHARS))) {
            return Optional.of("'index' and 'fallback' must have at most " + ApplicationOptions.Content.MAX_SUBSTITUTES
                    + " names of at most " + WireLimits.PATH_CHARS + " characters");
        }
        ApplicationOptions.Rewrites rewrites = content == null ? null : content.rewrites();
        if (rewrites != null
                && (rewrites.replacements().size() > ApplicationOptions.Content.MAX_SUBSTITUTES
                        || rewrites.replacements().stream().anyMatch(each -> each.chars() > WireLimits.PATH_CHARS))) {
            return Optional.of("its rewrites must be at most " + ApplicationOptions.Content.MAX_SUBSTITUTES
                    + " pairs of paths with at most " + WireLimits.PATH_CHARS + " characters");
        }
        return Optional.empty();
    }

    private static Optional<String> brokenDomains(List<String> domains) {
        if (domains.size() > WireLimits.DOMAINS) {
            return Optional.of("it has " + domains.size() + " domains, more than " + WireLimits.DOMAINS);
        }
        for (String domain : domains) {
            if (!isDomain(domain)) {
                return Optional.of("domain '" + printable(domain) + "' is not a lower-case host name");
            }
        }
        return new HashSet<>(domains).size() == domains.size()
                ? Optional.empty()
                : Optional.of("it has the same domain twice");
    }

    private static Optional<String> brokenPaths(List<String> paths) {
        if (paths.isEmpty() || paths.size() > WireLimits.PATHS) {
            return Optional.of("it has " + paths.size() + " paths, but must have between 1 and " + WireLimits.PATHS);
        }
        for (String path : paths) {
            if (path.length() > WireLimits.PATH_CHARS || !PATH.matcher(path).matches()) {
                return Optional.of("path '" + printable(path) + "' must be a valid path that starts with '/'");
            }
        }
        return Optional.empty();
    }

    /** Returns whether the string is a lower-case host name, optionally prefixed with {@code *.}, or an IP address. */
    static boolean isDomain(String domain) {
        if (domain.startsWith("[")) {
            return IpLiteral.parseHost(domain).isPresent();
        }
        if (domain.length() > WireLimits.DOMAIN_CHARS) {
            return false;
        }
        String host = domain.startsWith("*.") ? domain.substring(2) : domain;
        for (String label : host.split("\\.", -1)) {
            if (!LABEL.matcher(label).matches()) {
                return false;
            }
        }
        return true;
    }

    private static boolean isPort(int port) {
        return port >= 1 && port <= MAX_PORT;
    }

    private static boolean mismatch(Pattern pattern, @Nullable String value) {
        return value != null && !pattern.matcher(value).matches();
    }

    /** Makes an untrusted string safe for one line in a log. Cuts it to 65 characters. */
    static String printable(String text) {
        return printable(text, 65);
    }

    /**
     * Makes an untrusted string safe for one line in a log.
     *
     * @param chars maximum length of the result
     */
    static String printable(String text, int chars) {
        String cut = text.length() > chars ? text.substring(0, chars - 1) + "…" : text;
        return cut.replaceAll("[^\\x20-\\x7e…]", "?");
    }
}
