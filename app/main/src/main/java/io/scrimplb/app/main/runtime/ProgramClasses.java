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
 * Loads classes before they are needed. The JVM reads a class from the jar when it is first used. If somebody copies a new
 * version over the jar, this fails from then on, and the running process could neither apply changes nor finish its requests
 * when it stops.
 */
final class ProgramClasses {
    private static final Logger log = LoggerFactory.getLogger(ProgramClasses.class);
    private static final String OWN = "io/scrimplb/";
    private static final String SUFFIX = ".class";

    /** Classes of libraries that a process first needs when a connection or the process itself ends. */
    private static final List<String> LATE = List.of(
            "io.netty.bootstrap.AbstractBootstrap$PendingRegistrationPromise",
            "io.netty.buffer.FreeChunkEvent",
            "io.netty.util.collection.IntObjectHashMap$2",
            "io.netty.util.concurrent.GlobalEventExecutor$2",
            "io.netty.util.concurrent.GlobalEventExecutor$3",
            "org.jgroups.util.ArrayIterator",
            "picocli.CommandLine$IExitCodeGenerator");

    /**
     * Packages of which a backend uses single classes, all of them from its start on. The rest of them belongs
     * to load balancers.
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

    /** Only with one of these packages does a backend carry the traffic of clients. */
    private static final List<String> FORWARDING =
            List.of("io.scrimplb.proxy.tunnel", "io.scrimplb.app.routing.local.server");

    private ProgramClasses() {}

    /** Loads the classes of this process. Takes a fraction of a second. Does nothing if it does not run from a jar. */
    static void load(RunningRole role) {
        File jar = new File(System.getProperty("java.class.path", ""));
        if (jar.isFile()) {
            ClassLoader loader = ProgramClasses.class.getClassLoader();
            // An archive has them all, and stays as it is.
            if (!ClassDataArchive.isInUse()) {
                load(jar, loader, unneeded(role, loader));
            }
            LATE.forEach(name -> load(name, loader));
        }
    }

    private static List<String> unneeded(RunningRole role, ClassLoader loader) {
        // A process runs only one command.
        List<String> packages = new ArrayList<>(List.of("io.scrimplb.app.main.cli", "io.scrimplb.app.core.cli"));
        for (FeatureModule module : ScrimpModules.ALL) {
            String top = module.getClass().getPackageName();
            packages.add(top + ".cli");
            // A backend creates every module, but adds none of them to a load balancer.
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

    /** Loads the rest of each package that is in use, so nothing of features that are off. */
    static void load(File program, ClassLoader loader, List<String> except) {
        try (JarFile jar = new JarFile(program)) {
            jar.stream()
                    .map(ZipEntry::getName)
                    .filter(name ->
                            name.startsWith(OWN) && name.endsWith(SUFFIX) && !name.endsWith("/package-info.class"))
                    .map(name ->
                            name.substring(0, name.length() - SUFFIX.length()).replace('/', '.'))
                    .filter(name -> inUse(name.substring(0, name.lastIndexOf('.')), loader, except))
                    // Loading a class also brings in the packages of its supertypes, and those are not in use.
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
