package io.scrimplb.app.platform.peers;

import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import java.nio.file.Path;
import java.time.Clock;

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
}
