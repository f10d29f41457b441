package io.scrimplb.app.model.schema;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Suggests the most likely correction for a misspelt word. */
public final class Suggestion {
    /** Writes a setting as the user would, in a file or in a label. */
    interface Syntax {
        String format(String key, String value);
    }

    /** Maximum length of a word for which corrections are suggested. This bounds the cost of the search. */
    private static final int MAX_CHARACTERS = 100;
    /** The minimum length for a prefix or suffix match. Shorter words occur in too many other words. */
    private static final int MIN_PART_CHARACTERS = 4;

    /**
     * Advice for common wrong keys, such as keys from other proxies. Each line has the form {@code key1 key2: advice}.
     */
    private static final String ADVICE = """
        redir return: use "respond" in an entry of "filters", or "redirect" of the application
        handle_path strip_prefix stripPrefix stripprefix: use "strip-prefix" of the application
        file_server: use "files"
        root alias: use "dir" in "files"
        try_files: use "fallback" in "files"
        browse autoindex: use "listing" in "files"
        php_fastcgi fastcgi_pass: use "php" in "files"
        encode gzip: use "compress"
        reverse_proxy proxy_pass: use "port" or "address"
        basic_auth basicauth basicAuth auth_basic: use "password"
        forward_auth forwardAuth auth_request: use "logins" of the load balancer, and "login" of the application
        issuer client-id client-secret: it belongs in "oidc" of an entry of "logins"
        redirect-uri redirect_uri redirect-url: remove it, and register https://DOMAIN/.scrimp/login/NAME/callback at the provider
        respond rewrite deny auth when unless: it belongs in an entry of "filters"
        files: it belongs to an application in a file on the machine that has the directory
        """;

    /** Words that users try in place of a key, each with an example of that key. */
    private static final String SYNONYMS = """
            url target upstream backend proxy: address=http://wiki:3000
            host hosts hostname hostnames vhost virtual-host virtual_host server_name url rule route fqdn site subdomain: domains=wiki.example.com
            auth user users htpasswd basic-auth basicauth: password=anna:HASH
            sso oidc forward-auth forwardauth: login=sso
            allowlist whitelist ipallowlist ipwhitelist: allow=192.0.2.0/24
            prefix path-prefix pathprefix: paths=/wiki
            scheme proto: protocol=https
            """;

    /** Keys that may mean either the address for clients or that of the cluster port. */
    private static final Pattern ADDRESS_KEY = Pattern.compile(
            "(default-)?(bind|listen)(-?(ips?|hosts?|to|on|addrs?|addresses))?|(ip-)?address(es)?|ip|host|interface");

    private Suggestion() {}

    /**
     * Returns advice for an unknown top-level key that seems to name an address to listen on. Suggesting only the most
     * similar key could leave the sites on a public address.
     *
     * @param spelling writes the name of a key as the user would
     */
    public static Optional<String> addressAdvice(String key, UnaryOperator<String> spelling) {
        return ADDRESS_KEY.matcher(fold(key)).matches()
                ? Optional.of("use " + spelling.apply("listen-address") + " for the ports that clients use, or "
                        + spelling.apply("bind-address") + " for the cluster port")
                : Optional.empty();
    }

    /**
     * Returns advice for an unknown key that is not simply misspelt.
     *
     * @param known the keys that are valid in its place
     */
    static Optional<String> adviceAmong(String key, Collection<String> known, Syntax syntax) {
        String[] path = key.split("\\.", -1);
        if (path.length == 2 && known.contains(path[0]) && path[1].matches("[a-z-]{1,40}")) {
            return Optional.of("write it as in " + syntax.format(path[0], "{" + path[1] + ": VALUE}"));
        }
        Optional<String> ofAddress = addressAdvice(key, name -> '"' + name + '"');
        if (ofAddress.isPresent() && known.contains("listen-address")) {
            return ofAddress;
        }
        return SYNONYMS.lines()
                .flatMap(line -> advice(key.toLowerCase(Locale.ROOT), line).stream())
                .map(example -> example.split("=", 2))
                .filter(example -> known.contains(example[0]))
                .map(example -> "write it as in " + syntax.format(example[0], example[1]))
                .findFirst()
                .or(() -> advice(key, ADVICE));
    }

    /**
     * Looks up the advice for a key.
     *
     * @param table lines of the form {@code key1 key2: advice}
     */
    public static Optional<String> advice(String key, String table) {
        return table.lines()
                .map(line -> line.split(": ", 2))
                .filter(parts -> List.of(parts[0].split(" ")).contains(key))
                .map(parts -> parts[1])
                .findFirst();
    }

    /**
     * Returns the candidate that the user most likely meant by {@code word}.
     *
     * <p>First looks for the candidate with the smallest edit distance, tolerating one typo for every three letters. If
     * none is close enough, accepts a match in which one word is a prefix or suffix of the other, such as {@code
     * secret} for {@code cluster-secret}.
     */
    public static Optional<String> closest(String word, Collection<String> candidates) {
        if (word.isEmpty() || word.length() > MAX_CHARACTERS) {
            return Optional.empty();
        }
        String given = fold(word);
        int allowed = Math.max(1, given.length() / 3);
        Optional<String> best = Optional.empty();
        int bestDistance = allowed + 1;
        for (String candidate : candidates) {
            int distance = distance(given, fold(candidate));
            if (distance < bestDistance) {
                bestDistance = distance;
                best = Optional.of(candidate);
            }
        }
        return best.isPresent()
                ? best
                : candidates.stream()
                        .filter(candidate -> partOf(given, fold(candidate)) || partOf(fold(candidate), given))
                        .findFirst();
    }

    /** Returns {@code " (did you mean "x"?)"}, or an empty string if no candidate is similar. */
    public static String hint(String word, Collection<String> candidates) {
        return closest(word, candidates)
                .map(found -> " (did you mean \"" + found + "\"?)")
                .orElse("");
    }

    private static String fold(String word) {
        return word.toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static boolean partOf(String part, String whole) {
        return part.length() >= MIN_PART_CHARACTERS && (whole.startsWith(part) || whole.endsWith(part));
    }

    /** Returns the restricted Damerau-Levenshtein distance (optimal string alignment). */
    private static int distance(String a, String b) {
        int[][] d = new int[a.length() + 1][b.length() + 1];
        for (int i = 0; i <= a.length(); i++) {
            d[i][0] = i;
        }
        for (int j = 0; j <= b.length(); j++) {
            d[0][j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            for (int j = 1; j <= b.length(); j++) {
                int change = a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1;
                d[i][j] = Math.min(Math.min(d[i - 1][j] + 1, d[i][j - 1] + 1), d[i - 1][j - 1] + change);
                if (i > 1 && j > 1 && a.charAt(i - 1) == b.charAt(j - 2) && a.charAt(i - 2) == b.charAt(j - 1)) {
                    d[i][j] = Math.min(d[i][j], d[i - 2][j - 2] + 1);
                }
            }
        }
        return d[a.length()][b.length()];
    }
}
