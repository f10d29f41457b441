package io.scrimplb.app.main;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.List;

/** Tells tests of the whole program which feature modules this build contains. */
public final class BuiltModules {
    public static final String FILES = "files";
    public static final String FLEET = "fleet";

    private BuiltModules() {}

    /** The names of the feature modules. Each is also the name of a directory of {@code app/features}, and of a package. */
    public static List<String> names() {
        return ScrimpModules.ALL.stream()
                .map(module -> module.getClass().getPackageName().replace("io.scrimplb.app.", ""))
                .toList();
    }

    /** Skips the test unless the build contains all of these modules. */
    public static void assumeModules(String... modules) {
        for (String module : modules) {
            assumeTrue(names().contains(module), "this build does not contain the module " + module);
        }
    }
}
