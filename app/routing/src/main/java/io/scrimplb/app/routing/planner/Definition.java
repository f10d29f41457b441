package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Origin;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * An application as one source defines it. Its time is that of {@link Application#origin}.
 *
 * @param addresses the endpoints of a static backend. For other sources the list is empty, and the endpoint follows
 *     from the application's host and port
 */
public record Definition(Application application, Source source, List<InetSocketAddress> addresses) {

    public Definition(Application application, Source source) {
        this(application, source, List.of());
    }

    /** Returns the identity of the source, which survives edits, restarts and re-created containers. */
    String identity() {
        Origin origin = application.origin();
        return source.machine() + ' ' + origin.kind().name() + ' ' + origin.id();
    }

    long timeMillis() {
        return application.origin().timeMillis();
    }

    /** Returns where to find the definition, for messages. */
    String place() {
        String definedIn = application.options().definedIn();
        return definedIn.isEmpty() ? source.displayName() : source.displayName() + " (" + definedIn + ")";
    }
}
