package io.scrimplb.app.main.runtime;

import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.platform.feature.RunningRole;
import io.scrimplb.app.platform.process.jvm.ClassDataArchive;
import io.scrimplb.app.roles.balancer.FeatureModule;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.jar.JarFile;
import java.util.zip.ZipEntry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Preloads classes, so that the process keeps working if an upgrade overwrites its jar. The JVM normally loads each
 * class on first use, which fails once the jar has changed.
 */
public final class ProgramClasses {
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
     * Packages that a backend does not preload, because they are mainly for load balancers. A backend uses only a few
     * of their classes, and its normal startup has already loaded those.
     */
    private static final List<String> OF_LOAD_BALANCERS = List.of(
            "io.scrimplb.proxy",
            "io.scrimplb.proxy.health",
            "io.scrimplb.proxy.spec",
            "io.scrimplb.proxy.telemetry",
            "io.scrimplb.app.platform.certificates",
            "io.scrimplb.app.monitoring.report",
            "io.scrimplb.app.monitoring.metrics",
            "io.scrimplb.app.routing",
            "io.scrimplb.app.routing.balancer",
            "io.scrimplb.app.routing.registry",
            "io.scrimplb.app.platform.store");

    /**
     * If one of these packages is loaded, the backend handles client traffic itself, for example through a tunnel. Only
     * then are the proxy's networking classes worth preloading.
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
            // Preload classes in case an upgrade overwrites the jar. With a class data archive there is no need, since
            // all classes come from the archive.
            if (!ClassDataArchive.isInUse()) {
                load(jar, loader, unneeded(role, loader));
            }
            LATE.forEach(name -> load(name, loader));
        }
    }

    /** Loads all of our classes, so that a training run puts them into the class data archive. */
    public static void loadAll() {
        File jar = new File(System.getProperty("java.class.path", ""));
        loadPackages(jar, ProgramClasses.class.getClassLoader(), any -> true);
    }

    private static List<String> unneeded(RunningRole role, ClassLoader loader) {
        // The CLI packages need no preloading. The command that started this process is already loaded, and no other
        // command will run in it.
        List<String> packages = new ArrayList<>(List.of("io.scrimplb.app.main.cli", "io.scrimplb.app.platform.cli"));
        for (FeatureModule module : ScrimpModules.ALL) {
            String top = module.getClass().getPackageName();
            packages.add(top + ".cli");
            // A backend need not preload the module's top-level package. It uses only one class from there, the
            // FeatureModule implementation, which is already loaded.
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
     * Preloads all classes of the Scrimp LB packages that are in use. A package counts as in use if any of its classes
     * is already loaded, so the packages of disabled features are skipped.
     *
     * @param program the jar file
     * @param except packages that must not be preloaded
     */
    static void load(File program, ClassLoader loader, List<String> except) {
        loadPackages(program, loader, name -> loader.getDefinedPackage(name) != null && !except.contains(name));
    }

    private static void loadPackages(File program, ClassLoader loader, Predicate<String> wanted) {
        try (JarFile jar = new JarFile(program)) {
            jar.stream()
                    .map(ZipEntry::getName)
                    .filter(name ->
                            name.startsWith(OWN) && name.endsWith(SUFFIX) && !name.endsWith("/package-info.class"))
                    .map(name ->
                            name.substring(0, name.length() - SUFFIX.length()).replace('/', '.'))
                    .filter(name -> wanted.test(name.substring(0, name.lastIndexOf('.'))))
                    // Finish filtering before loading any class. Otherwise, our own loading could make unused packages
                    // appear to be in use.
                    .toList()
                    .forEach(name -> load(name, loader));
        } catch (IOException e) {
            log.debug("cannot preload the classes in {}", program, e);
        }
    }

    private static void load(String name, ClassLoader loader) {
        try {
            Class.forName(name, false, loader);
        } catch (ClassNotFoundException | LinkageError e) {
            log.debug("cannot preload class {}", name, e);
        }
    }
}
