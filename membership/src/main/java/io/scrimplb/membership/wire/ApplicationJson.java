package io.scrimplb.membership.wire;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationOptions.BackendTls;
import io.scrimplb.membership.ApplicationOptions.Content;
import io.scrimplb.membership.ApplicationOptions.Hsts;
import io.scrimplb.membership.ApplicationOptions.ProxyProtocol;
import io.scrimplb.membership.ApplicationOptions.Rewrites;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Origin;
import io.scrimplb.seed.io.JsonBinding;
import io.scrimplb.seed.io.JsonBindingException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Converts an application to and from JSON, using the same keys as the configuration file. Load balancers also save
 * this JSON to disk, so old files must remain readable when the format changes.
 */
final class ApplicationJson {
    /**
     * The JSON mapping for applications and the messages that contain them. It checks only the structure, so a parsed
     * application must still be validated with {@link ApplicationRules}.
     */
    static final JsonBinding BINDING = ClaimsJson.addTo(JsonBinding.STANDARD)
            .with(ApplicationProtocol.class, String.class, ApplicationProtocol::label, ApplicationJson::protocol)
            .with(ApplicationOptions.class, Options.class, Options::of, Options::toOptions)
            .with(Branch.State.class, String.class, Branch.State::label, ApplicationJson::branchState)
            .with(AddressRange.class, String.class, AddressRange::toString, ClaimsJson::addressRange);

    private static final int DEFAULT_WEIGHT = 100;

    /** Thrown for an invalid application. That application is skipped, and the rest of the announcement is used. */
    static final class InvalidApplication extends RuntimeException {
        private static final long serialVersionUID = 1;

        InvalidApplication(String message) {
            // Skip the expensive stack trace, because untrusted senders can trigger this exception.
            super(message, null, false, false);
        }
    }

    private ApplicationJson() {}

    /**
     * Parses and validates an application. Modifies {@code json} by filling in default values.
     *
     * @throws InvalidApplication with a message for the operator of the member that sent it
     */
    static Application read(JsonNode json) {
        if (!(json instanceof ObjectNode object)) {
            throw new InvalidApplication("it is not an object");
        }
        if (!object.hasNonNull("paths")) {
            object.putArray("paths").add("/");
        }
        if (!object.hasNonNull("weight")) {
            object.put("weight", DEFAULT_WEIGHT);
        }
        if (!object.hasNonNull("origin")) {
            object.set("origin", BINDING.toTree(Origin.UNKNOWN));
        }
        Application application;
        try {
            application = BINDING.fromTree(object, Application.class);
        } catch (JsonBindingException e) {
            throw e.getCause() instanceof InvalidApplication invalid ? invalid : new InvalidApplication(describe(e));
        }
        Optional<String> broken = ApplicationRules.broken(application);
        if (broken.isPresent()) {
            throw new InvalidApplication(broken.get());
        }
        return application;
    }

    /** Describes a binding error in the same style as the messages of {@link ApplicationRules}. */
    private static String describe(JsonBindingException error) {
        return switch (error.kind()) {
            case MISSING -> "it has no " + error.field();
            case WRONG_TYPE -> error.field() + " is not " + error.detail();
            case INVALID -> error.field() + " " + error.detail();
        };
    }

    /**
     * Returns how an error message refers to an invalid application: by name ("application blog") if possible, or else
     * by position ("application number 3").
     */
    static String label(JsonNode json, int index) {
        JsonNode name = json.get("name");
        return name != null && name.isTextual() && ApplicationRules.isName(name.textValue())
                ? "application " + name.textValue()
                : "application number " + (index + 1);
    }

    private static ApplicationProtocol protocol(String label) {
        for (ApplicationProtocol protocol : ApplicationProtocol.values()) {
            if (protocol.label().equals(label)) {
                return protocol;
            }
        }
        throw new InvalidApplication("protocol '" + ApplicationRules.printable(label) + "' is not known");
    }

    private static ProxyProtocol proxyProtocolOf(String label) {
        for (ProxyProtocol version : ProxyProtocol.values()) {
            if (version.label().equals(label)) {
                return version;
            }
        }
        throw new InvalidApplication("proxy-protocol '" + ApplicationRules.printable(label) + "' is not known");
    }

    /**
     * Parses an endpoint health state received from a child load balancer. An unknown state, which may come from a
     * newer release, is treated as {@code DOUBTED}.
     */
    private static Branch.State branchState(String label) {
        for (Branch.State state : Branch.State.values()) {
            if (state.label().equals(label)) {
                return state;
            }
        }
        return Branch.State.DOUBTED;
    }

    private static @Nullable List<String> split(@Nullable String text) {
        return text == null ? null : WireLimits.split(text);
    }

    private static @Nullable String join(String field, @Nullable List<String> pieces, int limit) {
        if (pieces == null) {
            return null;
        }
        if (pieces.isEmpty() || pieces.size() > limit) {
            throw new InvalidApplication(field + " is not a list of 1 to " + limit + " strings");
        }
        return String.join("", pieces);
    }

    /**
     * The JSON form of {@link ApplicationOptions}. Long texts are {@linkplain WireLimits#split split} into lists of
     * strings, because the parser limits the length of each string.
     */
    private record Options(
            @Nullable Tls backendTls,
            @Nullable String proxyProtocol,
            @Nullable Hsts hsts,
            @Nullable List<String> settings,
            @JsonInclude(NON_DEFAULT) List<String> compatibleWith,
            @Nullable String content,
            @JsonInclude(NON_DEFAULT) List<String> substitutes,
            @Nullable Rewrites rewrites,
            @JsonInclude(NON_DEFAULT) boolean scripts,
            @JsonInclude(NON_DEFAULT) String definedIn) {
        Options {
            definedIn = ApplicationRules.printable(definedIn, WireLimits.DEFINED_IN_CHARS);
        }

        static Options of(ApplicationOptions options) {
            BackendTls tls = options.backendTls();
            Content content = options.content();
            return new Options(
                    tls == null ? null : new Tls(split(tls.ca()), tls.serverName(), tls.insecure()),
                    options.proxyProtocol() == null
                            ? null
                            : options.proxyProtocol().label(),
                    options.hsts(),
                    split(options.settings()),
                    options.compatibleWith(),
                    content == null ? null : content.id(),
                    content == null ? List.of() : content.substitutes(),
                    content == null ? null : content.rewrites(),
                    content != null && content.scripts(),
                    options.definedIn());
        }

        ApplicationOptions toOptions() {
            return new ApplicationOptions(
                    backendTls == null ? null : backendTls.toBackendTls(),
                    proxyProtocol == null ? null : proxyProtocolOf(proxyProtocol),
                    hsts,
                    join("settings", settings, WireLimits.SETTINGS_PIECES),
                    compatibleWith,
                    content == null ? null : new Content(content, substitutes, rewrites, scripts),
                    definedIn);
        }
    }

    private record Tls(@Nullable List<String> ca, @Nullable String serverName, boolean insecure) {
        BackendTls toBackendTls() {
            return new BackendTls(join("ca", ca, WireLimits.CA_PIECES), serverName, insecure);
        }
    }
}
