package io.scrimplb.app.main.runtime;

import io.scrimplb.app.core.feature.RunningRole;
import io.scrimplb.app.core.process.jvm.ClassDataArchive;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.routing.balancer.FeatureModule;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarFile;
import java.util.zip.ZipEntry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Preloads classes, so that the process keeps working if an upgrade overwrites its jar. The JVM normally loads each
 * class on first use, which fails once the jar has changed.
 */
final class ProgramClasses {
    private static final Logger log = LoggerFactory.getLogger(ProgramClasses.class);
    private static final String OWN = "io/scrimplb/";
    private static final String SUFFIX = ".class";

    /** Library classes that are first needed when a connection closes or the process exits. */
    private static final List<String> LATE = List.of(
            "io.netty.bootstrap.AbstractBootstrap$PendingRegistrationPromise",
            "io.netty.buffer.FreeChunkEvent",
            "io.netty.util.collection.IntObjectHashMap$2",
            "io.netty.util.concurrent.GlobalEventExecutor$2",
            "io.netty.util.concurrent.GlobalEventExecutor$3",
            "org.jgroups.util.ArrayIterator",
            "picocli.CommandLine$IExitCodeGenerator");

    /**
     * Packages used mainly by load balancers. Backends skip preloading them, having loaded the few classes they need at
     * startup.
     */
    private static final List<String> OF_LOAD_BALANCERS = List.of(
            "io.scrimplb.proxy",
            "io.scrimplb.proxy.health",
            "io.scrimplb.proxy.spec",
            "io.scrimplb.proxy.telemetry",
            "io.scrimplb.app.core.certificates",
            "io.scrimplb.app.monitoring.report",
            "io.scrimplb.app.monitoring.metrics",
            "io.scrimplb.app.routing",
            "io.scrimplb.app.routing.balancer",
            "io.scrimplb.app.routing.registry",
            "io.scrimplb.app.core.store");

    /**
     * The packages that forward client traffic on a backend. A backend preloads the proxy's transport classes only if
     * one of these packages is in use.
     */
    private static final List<String> FORWARDING =
            List.of("io.scrimplb.proxy.tunnel", "io.scrimplb.app.routing.local.server");

    private ProgramClasses() {}

    /**
     * Preloads the classes that this process needs, which takes a fraction of a second. Does nothing unless the process
     * runs from a jar.
     */
    static void load(RunningRole role) {
        File jar = new File(System.getProperty("java.class.path", ""));
        if (jar.isFile()) {
            ClassLoader loader = ProgramClasses.class.getClassLoader();
            // Skip preloading if the class data archive is in use. The archive contains all classes and is never
            // overwritten.
            if (!ClassDataArchive.isInUse()) {
                load(jar, loader, unneeded(role, loader));
            }
            LATE.forEach(name -> load(name, loader));
        }
    }

    private static List<String> unneeded(RunningRole role, ClassLoader loader) {
        // Skip the CLI packages. A process runs only one command, and that command is already loaded.
        List<String> packages = new ArrayList<>(List.of("io.scrimplb.app.main.cli", "io.scrimplb.app.core.cli"));
        for (FeatureModule module : ScrimpModules.ALL) {
            String top = module.getClass().getPackageName();
            packages.add(top + ".cli");
            // On a backend, skip the module's top-level package. The backend needs only the module class, which is
            // already loaded. The other classes in that package are for load balancers.
            if (role instanceof Backend) {
                packages.add(top);
            }
        }
        if (role instanceof Backend) {
            packages.addAll(OF_LOAD_BALANCERS);
            if (FORWARDING.stream().allMatch(name -> loader.getDefinedPackage(name) == null)) {
                packages.add("io.scrimplb.proxy.transport");
            }
        }
        return packages;
    }

    /**
     * Preloads the remaining classes of each Scrimp LB package that already has a loaded class. This leaves out
     * disabled features.
     *
     * @param program the jar file
     * @param except packages that must not be preloaded
     */
    static void load(File program, ClassLoader loader, List<String> except) {
        try (JarFile jar = new JarFile(program)) {
            jar.stream()
                    .map(ZipEntry::getName)
                    .filter(name ->
                            name.startsWith(OWN) && name.endsWith(SUFFIX) && !name.endsWith("/package-info.class"))
                    .map(name ->
                            name.substring(0, name.length() - SUFFIX.length()).replace('/', '.'))
                    .filter(name -> inUse(name.substring(0, name.lastIndexOf('.')), loader, except))
                    // Run the inUse filter on all classes before loading any. Loading a class also loads its
                    // supertypes, which would make more packages appear to be in use.
                    .toList()
                    .forEach(name -> load(name, loader));
        } catch (IOException e) {
            log.debug("cannot preload the classes in {}", program, e);
        }
    }

    private static boolean inUse(String packageName, ClassLoader loader, List<String> except) {
        return loader.getDefinedPackage(packageName) != null && !except.contains(packageName);
    }

    private static void load(String name, ClassLoader loader) {
        try {
            Class.forName(name, false, loader);
        } catch (ClassNotFoundException | LinkageError e) {
            log.debug("cannot preload class {}", name, e);
        }
    }
}
