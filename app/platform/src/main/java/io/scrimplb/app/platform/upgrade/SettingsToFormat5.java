package io.scrimplb.app.platform.upgrade;

/** Marks a load balancer that has had peers, so that the differences between their configuration files survive. */
final class SettingsToFormat5 {
    private SettingsToFormat5() {}

    static void convert(StateFiles files) {
        // A roster that cannot be read may have had peers.
        files.read("cluster/load-balancers.json")
                .filter(text -> StateFiles.object(text)
                        .map(roster -> roster.path("load-balancers").size() > 1)
                        .orElse(true))
                .ifPresent(
                        shared -> files.write(
                                "cluster/settings-before-format-5",
                                "This load balancer does not adopt the settings that it lacked at its upgrade. See local-settings.\n"));
    }
}
