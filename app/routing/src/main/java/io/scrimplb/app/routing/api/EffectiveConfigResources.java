package io.scrimplb.app.routing.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.EndpointOverride;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import io.scrimplb.app.platform.config.settings.EverydaySchema;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.InheritedFilter;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.io.Json;
import io.scrimplb.io.KebabCase;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.EndpointSpec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code /api/v1/effective-config} and {@code /api/v1/definitions}, which list the settings and applications
 * in use and where each is defined. Thread-safe.
 */
public final class EffectiveConfigResources {
    public static final String PATH = "/api/v1/effective-config";
    public static final String DEFINITIONS = "/api/v1/definitions";

    /**
     * Describes an application and where it is defined.
     *
     * @param definedIn the files, containers and other sources that define it. There can be several, because several
     *     machines may run the same application
     */
    public record Definition(String name, List<String> routes, List<String> targets, List<Place> definedIn) {}

    /**
     * Where an application is defined.
     *
     * @param place the name of the file, container, document or lease. A remote location also includes the machine's
     *     name
     */
    public record Place(Kind kind, String place) {
        /**
         * The kind of source that defines an application. It tells an API client where the definition can be edited.
         */
        public enum Kind {
            /**
             * The definition is local to the process that answers the API request, for example in its configuration
             * file.
             */
            LOCAL,
            DOCUMENT,
            MACHINE,
            LEASE
        }
    }

    /** The definitions of all applications, by name. */
    public record Definitions(List<Definition> applications) {}

    /**
     * The definition that supplies an application's routes and settings, with password hashes.
     *
     * @param keys see {@link ApplicationSchema#portableKeys}
     * @param member the member or lease that offers it
     */
    public record Portable(ObjectNode keys, Origin.Kind kind, String member, String place) {}

    private record AccessReply(
            @JsonUnwrapped EverydayAccess own,
            List<InheritedFilter> inherited,
            @JsonProperty("public") boolean isPublic) {}

    /** The settings in effect. */
    public record Settings(List<Setting> values) {}

    /** @param value null if the setting is not set */
    public record Setting(
            String key,

            @JsonInclude(JsonInclude.Include.ALWAYS) @Nullable
            String value,

            String origin) {
        static Setting of(EffectiveValue value) {
            String text = value.text().equals(EffectiveValue.NOT_SET) ? null : value.text();
            return new Setting(value.path(), text, value.origin().toString());
        }
    }

    /** Maximum number of routes, and of endpoints, listed in a definition. */
    private static final int MAX_LISTED = 20;

    private final Supplier<LoadedConfig> loaded;
    private final Supplier<SharedConfig> shared;
    private final Supplier<RegistryStatus> known;
    private final Function<String, Optional<ValueOrigin>> own;

    /**
     * @param loaded the configuration from the file, the environment and the flags
     * @param shared the configuration set through the admin API
     * @param own takes the name of a local application and returns the location of its definition
     */
    public EffectiveConfigResources(
            Supplier<LoadedConfig> loaded,
            Supplier<SharedConfig> shared,
            Supplier<RegistryStatus> known,
            Function<String, Optional<ValueOrigin>> own) {
        this.loaded = loaded;
        this.shared = shared;
        this.known = known;
        this.own = own;
    }

    public List<Resource> resources() {
        return List.of(
                new Resource("GET", PATH, Access.READ, this::loadBalancer),
                new Resource("GET", PATH + "/{application}", Access.READ, this::application),
                new Resource("GET", PATH + "/{application}/access", Access.OPERATE, this::access),
                new Resource("GET", PATH + "/{application}/definition", Access.OPERATE, this::portable),
                new Resource("GET", DEFINITIONS, Access.READ, this::definitions));
    }

    private Reply definitions(AdminRequest request) {
        Optional<String> only = request.parameter("application");
        RegistryStatus now = known.get();
        SharedConfig decided = shared.get();
        List<Definition> all = new ArrayList<>();
        for (ApplicationStatus application : now.applications()) {
            if (only.isEmpty() || only.get().equals(application.name())) {
                List<EndpointStatus> endpoints = application.endpoints();
                all.add(new Definition(
                        application.name(),
                        application.routes().stream()
                                .limit(MAX_LISTED)
                                .map(Route::toString)
                                .toList(),
                        endpoints.stream()
                                .limit(MAX_LISTED)
                                .map(EndpointStatus::label)
                                .toList(),
                        endpoints.stream()
                                .limit(MAX_LISTED)
                                .map(endpoint -> place(endpoint, application.name(), decided, now.members()))
                                .distinct()
                                .toList()));
            }
        }
        return Reply.jsonLine(200, new Definitions(all));
    }

    private Place place(EndpointStatus endpoint, String application, SharedConfig decided, List<MemberStatus> members) {
        ValueOrigin origin = offeredBy(endpoint.member(), application, decided);
        if (origin instanceof ValueOrigin.Announced) {
            String definedIn = endpoint.origin().definedIn();
            String detail = definedIn.isEmpty() ? "" : " (" + definedIn + ")";
            return members.stream()
                    .filter(member -> member.handle().equals(endpoint.member()))
                    .findFirst()
                    .map(member -> new Place(Place.Kind.MACHINE, "machine " + member.host() + detail))
                    .orElse(new Place(Place.Kind.LEASE, "lease " + endpoint.member()));
        }
        return origin instanceof ValueOrigin.Document
                ? new Place(Place.Kind.DOCUMENT, "document " + origin)
                : new Place(Place.Kind.LOCAL, origin.toString());
    }

    private Reply loadBalancer(AdminRequest request) throws IOException {
        return json(request, loaded.get().valuesWith(shared.get()));
    }

    private Reply application(AdminRequest request) throws IOException {
        String name = request.variable("application");
        RegistryStatus now = known.get();
        Optional<ApplicationStatus> application = now.applications().stream()
                .filter(candidate -> candidate.name().equals(name))
                .findFirst();
        if (application.isEmpty()) {
            return Reply.text(
                    404, "there is currently no application with this name; /api/v1/status lists the applications");
        }
        SharedConfig decided = shared.get();
        var own = now.definitions().get(name);
        Application defined = own == null ? Application.named(name) : own.application();
        ValueOrigin origin =
                own == null ? ValueOrigin.DEFAULT : offeredBy(own.source().handle(), name, decided);
        List<EffectiveValue> values = new ArrayList<>(ApplicationSchema.optionValues(defined, origin));
        values.addAll(
                loaded.get().config().loadBalancer().defaults().with(decided).values(defined, origin));
        loaded.get().addInheritedTimeouts(values);
        for (InheritedFilter filter : now.inheritedBy(name)) {
            values.add(new EffectiveValue("inherited", filter.summary(), new ValueOrigin.Inherited(filter.from())));
        }
        addMaintenance(name, decided, values);
        for (EndpointStatus endpoint : application.get().endpoints()) {
            addEndpoint(name, endpoint, decided, now.members(), values);
        }
        return json(request, values);
    }

    private Reply access(AdminRequest request) {
        var definition = known.get().definitions().get(request.variable("application"));
        if (definition == null) {
            return Reply.text(404, "there is currently no application with this name");
        }
        var defaults = loaded.get().config().loadBalancer().defaults().with(shared.get());
        Application application = definition.application();
        return Reply.json(
                200,
                new AccessReply(
                        defaults.everydayAccess(application),
                        known.get().inheritedBy(application.name()),
                        SettingsSchema.saysPublic(defaults.withoutDefaults(application))));
    }

    private Reply portable(AdminRequest request) {
        var definition = known.get().definitions().get(request.variable("application"));
        if (definition == null) {
            return Reply.text(404, "there is currently no application with this name");
        }
        Application application = definition.application();
        return Reply.json(
                200,
                new Portable(
                        ApplicationSchema.portableKeys(application),
                        application.origin().kind(),
                        definition.source().handle(),
                        definition.place()));
    }

    private static void addMaintenance(String name, SharedConfig decided, List<EffectiveValue> values) {
        decided.application(name).maintenance().ifPresent(maintenance -> {
            ValueOrigin origin = document(name);
            values.add(new EffectiveValue("maintenance.message", maintenance.message(), origin));
            values.add(new EffectiveValue(
                    "maintenance.until",
                    maintenance.until().map(Object::toString).orElse(EffectiveValue.NOT_SET),
                    origin));
            values.add(new EffectiveValue(
                    "maintenance.allow", maintenance.allowed().toString(), origin));
        });
    }

    private void addEndpoint(
            String application,
            EndpointStatus endpoint,
            SharedConfig decided,
            List<MemberStatus> members,
            List<EffectiveValue> values) {
        EndpointOverride decision = decided.application(application).endpoint(endpoint.address());
        AdminState state = decision.state();
        ValueOrigin origin = state == AdminState.ENABLED ? ValueOrigin.DEFAULT : document(application);
        for (MemberStatus member : members) {
            AdminState ofMember = decided.member(member.host(), member.handle());
            if (member.handle().equals(endpoint.member()) && ofMember.compareTo(state) > 0) {
                state = ofMember;
                String named = decided.members().get(member.host()) == ofMember ? member.host() : member.handle();
                origin = new ValueOrigin.Document("members/" + named);
            }
        }
        String path = "endpoints." + endpoint.address();
        values.add(new EffectiveValue(path + ".state", KebabCase.of(state), origin));
        // Announcements do not distinguish an omitted weight from one that is set to the default.
        ValueOrigin defined = endpoint.weight() == Application.DEFAULT_WEIGHT
                ? ValueOrigin.DEFAULT
                : offeredBy(endpoint.member(), application, decided);
        values.add(new EffectiveValue(
                path + ".weight",
                Integer.toString(endpoint.weight()),
                decision.weight().isPresent() ? document(application) : defined));
    }

    private static ValueOrigin document(String application) {
        return new ValueOrigin.Document("applications/" + application);
    }

    private ValueOrigin offeredBy(String member, String application, SharedConfig decided) {
        if (!member.equals(EndpointSpec.STATIC_MEMBER)) {
            return own.apply(application)
                    .filter(origin -> known.get().members().stream()
                            .anyMatch(candidate ->
                                    candidate.self() && candidate.handle().equals(member)))
                    .orElseGet(() -> new ValueOrigin.Announced(known.get().members().stream()
                            .filter(candidate -> candidate.handle().equals(member))
                            .findFirst()
                            .map(MemberStatus::host)
                            .orElse(member)));
        }
        return decided.hasStaticBackend(application)
                ? new ValueOrigin.Document("static-backends/" + application)
                : new ValueOrigin.InFile(fileOfStaticBackend(application), 0, 0);
    }

    private String fileOfStaticBackend(String application) {
        LoadedConfig config = loaded.get();
        return config.authorOfStaticBackend(application)
                .map(machine -> "the configuration of " + machine)
                .or(() -> config.file().map(Object::toString))
                .orElse("static-backends");
    }

    private static Reply json(AdminRequest request, List<EffectiveValue> values) throws IOException {
        boolean operator = request.caller().access() == Access.OPERATE;
        var settings = new Settings(values.stream()
                .map(value -> operator ? value : EverydaySchema.forViewer(value))
                .map(Setting::of)
                .toList());
        return Reply.json(200, Json.writer().withDefaultPrettyPrinter().writeValueAsBytes(settings));
    }
}
