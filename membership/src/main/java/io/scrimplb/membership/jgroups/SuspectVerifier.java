package io.scrimplb.membership.jgroups;

import java.util.Collection;
import java.util.concurrent.TimeUnit;
import org.jgroups.Address;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.VERIFY_SUSPECT2;

/** JGroups' last question to a suspected member, with a timer that runs only while there is one. */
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

    /** A suspect has half as long again as the timeout, which is what JGroups' own timer gives on average. */
    private synchronized void plan() {
        if (running && !planned && !suspects.isEmpty()) {
            var unused = timer.schedule(this::judge, timeout * 3 / 2, TimeUnit.MILLISECONDS, false);
            planned = true;
        }
    }

    private void judge() {
        synchronized (this) {
            planned = false;
            plan();
        }
        // On another thread, because a new view may block.
        timer.execute(this);
    }
}
