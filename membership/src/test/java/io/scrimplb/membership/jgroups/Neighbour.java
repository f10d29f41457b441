package io.scrimplb.membership.jgroups;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.protocols.SHARED_LOOPBACK;
import org.jgroups.stack.Protocol;
import org.jgroups.util.TimeScheduler;
import org.jspecify.annotations.Nullable;

/** Stands above and below a protocol that is tested without a stack, and records what the protocol sends. */
final class Neighbour extends SHARED_LOOPBACK {
    final List<Address> recipients = new ArrayList<>();
    int merges;

    Neighbour(Protocol tested) {
        tested.setUpProtocol(this).setDownProtocol(this);
        // The protocols only call execute(), which runs its task at once here.
        timer = (TimeScheduler) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {TimeScheduler.class}, (self, method, arguments) -> {
                    ((Runnable) arguments[0]).run();
                    return null;
                });
    }

    @Override
    public @Nullable Object down(Message message) {
        recipients.add(message.getDest());
        return null;
    }

    @Override
    public @Nullable Object down(Event event) {
        return null;
    }

    @Override
    public @Nullable Object up(Event event) {
        if (event.getType() == Event.MERGE) {
            merges++;
        }
        return null;
    }
}
