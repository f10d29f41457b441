package io.scrimplb.app.platform.peers;

import io.scrimplb.app.platform.peers.RosterMessage.Entry;
import io.scrimplb.app.platform.peers.RosterMessage.State;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;

/** For tests of a service that needs a {@link Roster}. */
public final class Rosters {
    private Rosters() {}

    /** An open roster that follows the views. It has no thread, sends nothing and writes no file. */
    public static Roster of(Peers peers) {
        var files = new SavedStates(new StateDirectory(Path.of("target", "no-state")), name -> new ManualWorker());
        Roster roster = new Roster(peers, files, new ManualWorker(), Clock.systemUTC());
        roster.open();
        return roster;
    }

    /** Saves the roster of a load balancer that knows one other in the given state, such as {@code STOPPED}. */
    public static void save(Path stateDirectory, String peerState) throws IOException {
        var self = new Entry("127.0.0.1:1", "self", 0, State.ACTIVE);
        var peer = new Entry("127.0.0.1:2", "peer", 0, State.valueOf(peerState));
        var roster = new RosterMessage(self.address(), 0, 0, List.of(self, peer), List.of());
        new StateDirectory(stateDirectory)
                .below(SavedStates.DIRECTORY)
                .write(Roster.FILE, RosterMessage.CODEC.encoder().apply(roster));
    }
}
