package io.scrimplb.app.hosting.api;

import io.scrimplb.app.hosting.containers.ContainerWatcher;
import io.scrimplb.app.hosting.edit.Inquiries;
import io.scrimplb.app.hosting.edit.RefusedException;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/** Lists the routes that Traefik's labels would publish, and lets the operator confirm them. Thread-safe. */
public final class ConfirmationResources implements Resource.Handler {
    public static final String PATH = "/api/v1/unconfirmed-routes";

    private static final Change CONFIRMED = Change.ofThisMachine(Change.Kind.CONFIGURATION, "changed")
            .withDetail("confirmed the use of Traefik's labels");

    /** @param revision changes with the routes, so that the operator confirms only what was shown */
    public record Unconfirmed(List<String> routes, String revision) {}

    private final Optional<ContainerWatcher> watcher;
    private final Inquiries inquiries;
    private final Supplier<ApplicationDefaults> defaults;

    ConfirmationResources(
            Optional<ContainerWatcher> watcher, Inquiries inquiries, Supplier<ApplicationDefaults> defaults) {
        this.inquiries = inquiries;
        this.watcher = watcher;
        this.defaults = defaults;
    }

    List<Resource> resources() {
        return List.of(new Resource("GET", PATH, Access.READ, this), new Resource("POST", PATH, Access.OPERATE, this));
    }

    @Override
    public Reply answer(AdminRequest request) {
        List<String> routes = watcher.map(containers -> containers.unconfirmedRoutes(defaults.get()))
                .orElse(List.of());
        String revision = Integer.toHexString(routes.hashCode());
        boolean confirms = request.method().equals("POST");
        if (confirms) {
            if (!request.caller().ownsProcess()) {
                return LocalApplicationResources.FORBIDDEN;
            }
            if (routes.isEmpty() || !request.parameter("revision").equals(Optional.of(revision))) {
                return Reply.text(412, "the routes have changed since they were listed; run 'scrimp confirm' again");
            }
            try {
                watcher.orElseThrow().confirm();
                inquiries.awaitRoutes();
            } catch (RefusedException e) {
                return Reply.text(409, String.valueOf(e.getMessage()));
            } catch (IOException e) {
                return Reply.text(
                        409,
                        "the confirmation cannot be saved (" + IoErrorText.text(e)
                                + "); set docker.traefik-confirmed to true instead");
            }
            LoggerFactory.getLogger(ConfirmationResources.class)
                    .info(
                            "{} has confirmed the use of Traefik's labels",
                            request.caller().name());
        }
        return Reply.jsonLine(200, new Unconfirmed(routes, revision)).withChangeIf(confirms, CONFIRMED);
    }
}
