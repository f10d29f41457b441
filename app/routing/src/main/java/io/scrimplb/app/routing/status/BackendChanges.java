package io.scrimplb.app.routing.status;

import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.io.Json;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries the changes that commands make on a backend to the event logs of the load balancers. Thread-safe.
 *
 * <p>A backend is not trusted. The load balancer therefore chooses the author, the machine and the kind of the event,
 * offers no Undo, and leaves no room for a sentence before the author.
 */
public final class BackendChanges implements MembershipEvents {
    private static final Logger log = LoggerFactory.getLogger(BackendChanges.class);

    private static final Pattern ACTION = Pattern.compile("[a-z]{1,20}( [a-z]{1,20})?");
    private static final int MAX_SUBJECT_CHARS = 100;

    private final Consumer<ClusterEvent> events;

    public BackendChanges(Consumer<ClusterEvent> events) {
        this.events = events;
    }

    /** Tells the load balancers that are connected now. Does not block, and does not learn whether the report arrives. */
    public static void send(Membership backend, Change change) {
        var report = new Inquiry(0, Inquiry.Question.CHANGED, "", Json.text(change));
        for (Member member : backend.view().members()) {
            if (member.role() == Role.LOAD_BALANCER) {
                backend.inquire(member.id(), report);
            }
        }
    }

    @Override
    public void inquired(Member member, Inquiry inquiry) {
        if (inquiry.question() != Inquiry.Question.CHANGED) {
            return;
        }
        try {
            events.accept(event(member.name(), Json.read(inquiry.definition(), Change.class)));
        } catch (IllegalArgumentException malformed) {
            log.debug("{} has reported a change that is not valid", member.name());
        }
    }

    private static ClusterEvent event(String machine, Change reported) {
        if (!ACTION.matcher(reported.action()).matches()) {
            throw new IllegalArgumentException("the action is not one or two words");
        }
        String subject =
                UntrustedText.excerpt(reported.subject(), MAX_SUBJECT_CHARS).replace(' ', '?');
        String detail = UntrustedText.printable(reported.detail());
        var change = new Change(reported.kind(), subject, reported.isOfApplication(), reported.action(), detail, "");
        // With only two kinds, a flood evicts little besides itself, and deploys do not evict edits.
        String kind = change.kind() == Change.Kind.CONFIGURATION
                ? "backend-configuration-changed"
                : "backend-deployment-changed";
        return ClusterEvent.info(
                kind,
                ClusterEvent.Target.of(change, machine).withMachine(machine),
                change.message(Change.commandOn(UntrustedText.identifier(machine))));
    }
}
