package io.scrimplb.app.it.access;

import io.scrimplb.app.it.access.Route.Url;

/**
 * One protection that the operator of {@link ProtectionIT} has set.
 *
 * @param whole false if it protects only {@link Route#adminPath}
 */
record Lock(Key key, Route route, boolean whole, Layer layer) {
    /** Where a lock has been set. */
    enum Layer {
        /** In a definition, or for all applications in a configuration file. */
        DEFINITION,
        CONSTRAINT,
        /** In an override, or in the shared defaults. */
        CONSOLE
    }

    boolean hasKindOf(Lock other) {
        return key.isPassword() == other.key.isPassword();
    }

    boolean isNewerThan(Lock other) {
        return key.number() > other.key.number();
    }

    /** Returns whether a request meets the lock's condition, whichever route it takes. */
    boolean appliesTo(Url url) {
        return whole || url.page().path().startsWith(route.adminPath());
    }

    boolean leavesNothingOut() {
        return appliesTo(route.home());
    }

    /** Returns whether this lock takes the place of a lost one even if both had been there side by side. */
    boolean supersedes(Lock lost) {
        return layer == lost.layer || (layer == Layer.CONSOLE && isNewerThan(lost));
    }
}
