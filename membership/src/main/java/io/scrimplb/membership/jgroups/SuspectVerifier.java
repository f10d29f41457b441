package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.transport.NettyTransport;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jgroups.Address;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.VERIFY_SUSPECT2;

/**
 * Verifies that suspected members are really dead. Unlike the JGroups superclass, this class runs no timer while there
 * are no suspects.
 */
final class SuspectVerifier extends VERIFY_SUSPECT2 {
    private boolean planned;

    SuspectVerifier() {
        setId(ClassConfigurator.getProtocolId(VERIFY_SUSPECT2.class));
    }

    @Override
    public synchronized void start() {
        running = true;
    }

    @Override
    protected synchronized void addSuspects(Collection<Address> members) {
        super.addSuspects(members);
        plan();
    }

    /**
     * Schedules a check of the members that are suspected to be dead. Standard JGroups gives them 1.5 times the timeout
     * on average, so we do the same.
     */
    private synchronized void plan() {
        if (running && !planned && !suspects.isEmpty()) {
            var unused = timer.schedule(this::judge, timeout * 3 / 2, TimeUnit.MILLISECONDS, false);
            planned = true;
        }
    }

    /**
     * Declares suspected members dead if they have not responded in time. A member may get extra time after a
     * connection reset, because firewalls also reset healthy connections.
     */
    @Override
    public void run() {
        extendDeadlines();
        super.run();
    }

    private synchronized void extendDeadlines() {
        for (Entry entry : List.copyOf(suspects)) {
            if (getTransport() instanceof NettyTransport transport && transport.awaitsRelay(entry.suspect())) {
                removeSuspect(entry.suspect());
                addSuspects(List.of(entry.suspect()));
            }
        }
    }

    private void judge() {
        synchronized (this) {
            planned = false;
            plan();
        }
        // Run on another thread, because installing a new view may block.
        timer.execute(this);
    }
}
