package io.scrimplb.app.platform.config.application;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.model.application.Launcher;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.ProxyNetworks;
import io.scrimplb.io.Json;
import io.scrimplb.io.JsonLimits;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.TunnelMode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts an announcement to and from the document that the cluster carries. The document has one line of JSON for
 * the machine, and one for each application. Thread-safe.
 *
 * <p>Definitions are read with the schema of application files, less the keys that refer to this machine. Nothing is
 * substituted or inlined, so a sender cannot reach our files or our environment.
 */
public final class AnnouncementCodec {
    /** Room for the first line, whose longest part is a host name. */
    private static final int HEADER_BYTES = 1024;

    private static final int MAX_DEPTH = 16;
    /** Maximum length of the path or name that identifies a source. */
    private static final int MAX_ORIGIN_CHARS = 4096;
    /** Further invalid definitions are refused without a message. */
    private static final int MAX_REFUSALS = 10;

    private static final Pattern ADDRESS = Pattern.compile("[\\w.:%-]{1,253}");
    private static final Pattern ENDPOINT_NAME =
            Pattern.compile("[\\w.:\\[\\]-]{1," + NamedEndpoint.MAX_NAME_CHARS + "}");
    private static final Pattern PROGRAM_VERSION = Pattern.compile("[\\w.+-]{1,32}");

    private static final ObjectReader JSON =
            Json.reader(JsonLimits.tokens(JsonLimits.MESSAGE_TOKENS).maxNestingDepth(MAX_DEPTH));

    /** @param oversized the number of definitions that did not fit */
    private record Header(
            @Nullable String advertiseAddress,
            boolean leaving,
            TunnelMode tunnel,
            String program,
            Optional<Launcher> launcher,
            @JsonInclude(NON_DEFAULT) boolean knowsPublic,
            int oversized) {}

    /** A definition, and what the sender knows about its endpoint. */
    private record Line(
            JsonNode definition,
            Origin origin,
            @JsonInclude(NON_DEFAULT) String definedIn,
            @Nullable NamedEndpoint endpoint,
            @Nullable Branch branch,
            Optional<ApplicationOptions.Content> content,
            @JsonInclude(NON_DEFAULT) boolean drained,
            @JsonInclude(NON_DEFAULT) String instance) {}

    private final Claims claims;
    private final Map<String, Application> byIdentity = new LinkedHashMap<>();
    private final List<Application> closed = new ArrayList<>();
    private final Set<String> drained = new HashSet<>();
    private final List<String> refusals = new ArrayList<>();
    private Optional<Iterable<Application>> unread = Optional.empty();

    private AnnouncementCodec(Claims claims) {
        this.claims = claims;
    }

    /**
     * Writes an announcement. If it exceeds {@link MemberDocument#MAX_BYTES}, the largest definitions are replaced with
     * placeholders, and if that is not enough, the last ones are left out. The load balancers report both.
     */
    public static MemberDocument encode(Announcement announcement) {
        List<Application> applications = announcement.applications();
        List<String> lines = new ArrayList<>();
        applications.forEach(application ->
                lines.add(line(application, announcement.drained().contains(application.name()))));
        int oversized = shorten(lines, applications);
        var header = new Header(
                announcement.advertiseAddress(),
                announcement.leaving(),
                announcement.tunnel(),
                announcement.programVersion(),
                announcement.launcher(),
                announcement.knowsPublic(),
                oversized);
        return new MemberDocument(announcement.revision(), Json.text(header) + String.join("", lines));
    }

    /** Makes the lines fit into a document, and returns the number of definitions that are lost. */
    private static int shorten(List<String> lines, List<Application> applications) {
        long excess =
                HEADER_BYTES + lines.stream().mapToLong(MemberDocument::size).sum() - MemberDocument.MAX_BYTES;
        List<Integer> largestFirst = IntStream.range(0, lines.size())
                .boxed()
                .sorted(Comparator.comparingInt(index -> -lines.get(index).length()))
                .toList();
        Set<Integer> lost = new HashSet<>();
        for (int i = 0; i < largestFirst.size() && excess > 0; i++) {
            int index = largestFirst.get(i);
            String placeholder = line(applications.get(index).closed(0), false);
            // Closing a definition that consists of little more than its routes would gain almost nothing.
            if (2 * placeholder.length() < lines.get(index).length()) {
                excess -= MemberDocument.size(lines.set(index, placeholder)) - MemberDocument.size(placeholder);
                lost.add(index);
            }
        }
        while (excess > 0) {
            lost.add(lines.size() - 1);
            excess -= MemberDocument.size(lines.remove(lines.size() - 1));
        }
        return lost.size();
    }

    private static String line(Application application, boolean drained) {
        ApplicationOptions options = application.options();
        return "\n"
                + Json.text(new Line(
                        ApplicationSchema.toJson(application),
                        application.origin(),
                        options.definedIn(),
                        application.endpoint(),
                        application.branch(),
                        Optional.ofNullable(options.content()),
                        drained,
                        options.instance()));
    }

    /**
     * Reads an untrusted document. An invalid definition is listed in {@link Announcement#refusals}, and becomes a
     * placeholder if its routes are valid. Never throws.
     *
     * @param claims the sender's permissions. Only a member with the cluster secret, which could just as well join as a
     *     load balancer, may name a file with a list of clients
     */
    public static Announcement decode(MemberDocument document, Claims claims) {
        return document.text().isEmpty()
                ? new Announcement(document.revision(), null, List.of())
                : new AnnouncementCodec(claims).read(document);
    }

    /** Returns the number of definitions in a document, without parsing them. */
    public static int count(MemberDocument document) {
        return (int) Math.max(0, document.text().lines().count() - 1);
    }

    /** Reads only what a document says about its machine, and refuses all definitions for the given reason. */
    public static Announcement withoutDefinitions(MemberDocument document, String reason) {
        var codec = new AnnouncementCodec(Claims.UNLIMITED);
        codec.refuse("no application of this machine is served, because " + reason
                + ". Raise limits.memory and restart the load balancer, or remove applications.");
        codec.unread = Optional.of(() -> document.text()
                .lines()
                .skip(1)
                .flatMap(AnnouncementCodec::readAlone)
                .iterator());
        return codec.read(new MemberDocument(
                document.revision(), document.text().lines().findFirst().orElse("") + "\n"));
    }

    private static Stream<Application> readAlone(String text) {
        var codec = new AnnouncementCodec(Claims.UNLIMITED);
        try {
            codec.parse(text, Line.class).ifPresent(codec::add);
        } catch (RuntimeException bug) {
            // It is reported already, and must not stop the planner.
            return Stream.empty();
        }
        return Stream.concat(codec.byIdentity.values().stream(), codec.closed.stream());
    }

    private Announcement read(MemberDocument document) {
        Iterator<String> lines = document.text().lines().iterator();
        Header header = parse(lines.next(), Header.class).orElse(null);
        if (header == null || !isAddress(header.advertiseAddress())) {
            return new Announcement(
                    document.revision(),
                    null,
                    List.of(),
                    false,
                    TunnelMode.OFF,
                    "",
                    Optional.empty(),
                    false,
                    Set.of(),
                    List.of("its announcement is unreadable; install the same version on all machines"),
                    Optional.empty());
        }
        if (header.oversized() > 0) {
            refuse(header.oversized() + " of its definitions do not fit into an announcement of "
                    + MemberDocument.MAX_BYTES / 1000
                    + " kB; shorten their error pages and lists, or set those on the load balancer");
        }
        lines.forEachRemaining(text -> parse(text, Line.class).ifPresent(this::add));
        List<Application> applications = new ArrayList<>(byIdentity.values());
        for (int i = 0; i < closed.size(); i++) {
            applications.add(closed.get(i).closed(i));
        }
        return new Announcement(
                document.revision(),
                header.advertiseAddress(),
                applications,
                header.leaving(),
                header.tunnel(),
                PROGRAM_VERSION.matcher(header.program()).matches() ? header.program() : "",
                header.launcher(),
                header.knowsPublic(),
                drained,
                refusals,
                unread);
    }

    private <T> Optional<T> parse(String line, Class<T> type) {
        try {
            return Optional.of(Json.read(JSON.readTree(line), type));
        } catch (JsonProcessingException | IllegalArgumentException malformed) {
            refuse("one of its definitions is unreadable");
            return Optional.empty();
        }
    }

    private void add(Line line) {
        ProblemList problems = new ProblemList();
        Values values = new SchemaReader(problems, this::typeOf)
                .read(ApplicationSchema.REMOTE, ConfigJson.toNode(line.definition(), ValueOrigin.DEFAULT), "")
                .orElse(null);
        if (values == null || line.origin().id().length() > MAX_ORIGIN_CHARS) {
            refuse("one of its definitions is unreadable");
            return;
        }
        new ApplicationChecks(problems).checkApplication(values);
        Optional<String> fault = problems.list().stream()
                .findFirst()
                .map(problem -> problem.subject().name() + ": " + problem.message())
                .or(() -> endpointFault(line, values));
        fault.ifPresent(reason ->
                refuse("application " + values.find(ApplicationSchema.NAME).orElse("without a name") + ": " + reason));
        if (fault.isPresent() || (line.endpoint() != null && line.endpoint().closed())) {
            Branch branch = line.branch() != null && line.branch().fault().isEmpty() ? line.branch() : null;
            ApplicationSchema.placeholder(values)
                    .ifPresent(placeholder ->
                            closed.add(placeholder.withOrigin(line.origin()).withBranch(branch)));
            return;
        }
        Application defined = ApplicationSchema.toDefinition(values, AllowedDirs.ANY);
        Application application = defined.at(defined.applicationPort(), line.endpoint())
                .withOrigin(line.origin())
                .withBranch(line.branch())
                .withOptions(defined.options()
                        .withContent(line.content().orElse(null))
                        .withDefinedIn(UntrustedText.printable(line.definedIn()))
                        .withInstance(line.instance()));
        if (byIdentity.putIfAbsent(application.identity(), application) != null) {
            refuse("application " + application.name() + ": it is defined twice with the same address");
            closed.add(application);
        } else if (line.drained()) {
            drained.add(application.name());
        }
    }

    private ValueType<?> typeOf(Key<?> key, Values siblings) {
        return claims.unlimited() && key.type() == ProxyNetworks.CLIENTS
                ? key.type()
                : DocumentSchema.typeOf(key, siblings);
    }

    private static Optional<String> endpointFault(Line line, Values values) {
        NamedEndpoint endpoint = line.endpoint();
        if (endpoint == null
                && !values.has(ApplicationSchema.APPLICATION_PORT)
                && !FilterSchema.alwaysResponds(values)) {
            return Optional.of("it has no port");
        }
        if (endpoint != null && !(ENDPOINT_NAME.matcher(endpoint.name()).matches() && isAddress(endpoint.host()))) {
            return Optional.of("the name or the address of its endpoint is not valid");
        }
        if (line.definedIn().length() > MAX_ORIGIN_CHARS) {
            return Optional.of("the name of its source is too long");
        }
        if (line.instance().length() > ApplicationOptions.MAX_INSTANCE_CHARS) {
            return Optional.of("the name of its instance is too long");
        }
        if (line.content().filter(content -> !content.isWithinLimits()).isPresent()) {
            return Optional.of("it has too many or too long index files and rewrites");
        }
        return line.branch() == null ? Optional.empty() : line.branch().fault();
    }

    private static boolean isAddress(@Nullable String host) {
        return host == null || ADDRESS.matcher(host).matches();
    }

    private void refuse(String reason) {
        if (refusals.size() < MAX_REFUSALS) {
            refusals.add(UntrustedText.printable(reason));
        }
    }
}
