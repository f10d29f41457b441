package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.problem.QuotedText;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/**
 * An application as one source defines it. Its time is that of {@link Application#origin}.
 *
 * @param addresses the endpoints of a static backend. For other sources the list is empty, and the endpoint follows
 *     from the application's host and port
 */
public record Definition(Application application, Source source, List<InetSocketAddress> addresses) {
    /** The time of a definition in a dry run, which is later than any that has been saved. */
    public static final long UNSAVED = Long.MAX_VALUE;

    public Definition(Application application, Source source) {
        this(application, source, List.of());
    }

    /** Returns the identity of the source, which survives edits, restarts and re-created containers. */
    String identity() {
        Origin origin = application.origin();
        return source.machine() + ' ' + origin.kind().name() + ' ' + origin.id();
    }

    /** Returns whether both come from one file or Compose service of one running process. */
    boolean succeeds(Definition other) {
        return source.handle().equals(other.source.handle()) && identity().equals(other.identity());
    }

    long timeMillis() {
        return application.origin().timeMillis();
    }

    /** Says how to remove a definition that the operator has entered. Empty for labels, leases and child load balancers. */
    Optional<String> removalAdvice() {
        if (application.branch() != null) {
            return Optional.empty();
        }
        String command = "run 'scrimp remove " + QuotedText.forShell(application.name()) + "' on ";
        return switch (application.origin().kind()) {
            case DOCUMENT -> Optional.of("remove that entry in the console, or " + command + "a load balancer");
            case FILE -> Optional.of("remove that entry: " + command + source.displayName());
            case CONFIGURATION -> Optional.of("remove that entry from the configuration of " + place());
            case CONTAINER, LEASE -> Optional.empty();
        };
    }

    /** Says how to give this definition the key {@code public}, as the rest of a sentence. */
    String publicAdvice() {
        String command = "run 'scrimp add " + QuotedText.forShell(application.name()) + " --public' on ";
        if (application.branch() != null) {
            return "write 'public: true' in its definition";
        }
        if (timeMillis() == UNSAVED) {
            return "add --public to your command, or write 'public: true'";
        }
        return switch (application.origin().kind()) {
            case DOCUMENT -> "write 'public: true' in the console, or " + command + "a load balancer";
            case FILE -> "write 'public: true' in its file, or " + command + source.displayName();
            case CONTAINER -> "add the label scrimp.public=true";
            case CONFIGURATION, LEASE -> "write 'public: true' in its definition, or " + command + "a load balancer";
        };
    }

    /** Returns where to find the definition, for messages. */
    public String place() {
        String definedIn = application.options().definedIn();
        String machine = application.origin().author().orElse(source.displayName());
        return definedIn.isEmpty() ? machine : machine + " (" + definedIn + ")";
    }
}
