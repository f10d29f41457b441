package io.scrimplb.app.platform.process.jvm;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.scrimplb.app.platform.process.Worker;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A CDS (class data sharing) archive of this program; see JEP 310 and 350. The archive speeds up startup and lets
 * processes share memory.
 *
 * <p>An archive works with only one jar and one JVM build, so its file name identifies both. Outdated archives are
 * replaced. If an archive turns out to be incompatible, the JVM simply ignores it.
 *
 * <p>The JVM needs about 35 KB for each class that it writes, which is too much for a small machine. So the archive has
 * two layers, which are written one after the other: a static one for the JDK and the libraries, and a dynamic one for
 * our own classes.
 */
public final class ClassDataArchive {
    private static final String PREFIX = "classes-";
    private static final String SUFFIX = ".jsa";
    private static final String OWN = "io/scrimplb/";
    private static final String TRAINING_RUN = "io.scrimplb.app.main.cli.TrainingRun";

    /** The system property that tells a process that it was started with a class archive. */
    private static final String GIVEN = "scrimp.classes-archived";

    private static final int LIMIT_SECONDS = 300;

    /** The exit status of a process that received SIGKILL. */
    private static final int KILLED = 128 + 9;

    private final Path jar;
    private final Path directory;
    private final Path base;
    private final Path top;

    private ClassDataArchive(Path jar, Path directory, String name) {
        this.jar = jar;
        this.directory = directory;
        this.base = directory.resolve(PREFIX + name + "-base" + SUFFIX);
        this.top = directory.resolve(PREFIX + name + SUFFIX);
    }

    /**
     * Returns the archive for a jar and the current JVM.
     *
     * @param directory the directory in which archives are stored
     */
    public static ClassDataArchive of(Path jar, Path directory) throws IOException {
        String version = Runtime.version().toString().replaceAll("[^0-9A-Za-z.+-]", "");
        // An archive contains the paths of the jar and of its base layer, and the jar's size and modification time.
        Path real = jar.toRealPath();
        Path absolute = directory.toAbsolutePath().normalize();
        String place = Integer.toHexString((real + " " + absolute).hashCode());
        String program =
                Files.size(real) + "-" + Files.getLastModifiedTime(real).to(TimeUnit.SECONDS);
        return new ClassDataArchive(real, absolute, version + "-" + program + "-" + place);
    }

    /**
     * Creates the archive if it is missing, and removes outdated archives. This takes several seconds.
     *
     * <p>The directory must not be world-writable, because an archive contains executable code.
     *
     * @throws IOException if the directory is unsafe or the archive cannot be created
     */
    public void ensure() throws IOException, InterruptedException {
        Files.createDirectories(directory);
        PosixFileAttributeView rights = Files.getFileAttributeView(directory, PosixFileAttributeView.class);
        if (rights != null && rights.readAttributes().permissions().contains(PosixFilePermission.OTHERS_WRITE)) {
            throw new IOException("this directory is world-writable, so any user could inject code into the program");
        }
        if (exists()) {
            return;
        }
        // Without the lock, one process could replace the base layer on which another one is building.
        try (FileChannel lock = FileChannel.open(directory.resolve("writing.lock"), CREATE, WRITE)) {
            lock.lock();
            if (!exists()) {
                write();
            }
        }
    }

    private boolean exists() {
        return Files.isRegularFile(base) && Files.isRegularFile(top);
    }

    private void write() throws IOException, InterruptedException {
        Path list = directory.resolve("writing.list");
        Path newTop = directory.resolve("writing.top");
        removeOthers();
        try {
            writeBase(list);
            train("-XX:SharedArchiveFile=" + base, "-XX:ArchiveClassesAtExit=" + newTop);
            Files.move(newTop, top, ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(list);
            Files.deleteIfExists(newTop);
        }
    }

    private void writeBase(Path list) throws IOException, InterruptedException {
        train("-XX:DumpLoadedClassList=" + list);
        // A few classes of the commands extend picocli, whose class files are too old for a dynamic archive. Only Java
        // 17 may have them in this layer: later versions crash when they verify them while writing the other one.
        boolean withCommands = Runtime.version().feature() == 17;
        List<String> classes = Files.readAllLines(list).stream()
                .filter(line -> !line.contains(OWN) || (withCommands && line.startsWith(OWN) && line.contains("/cli/")))
                // An "@cp" line makes Java 25 link its class, and it cannot archive a class as old as picocli's after
                // that. Keep these lines for the other libraries: without them, 25.0.3 crashes in the other layer.
                .filter(line -> !line.startsWith("@cp picocli/"))
                .toList();
        Files.write(list, classes);
        // Use G1, the only garbage collector that can include heap objects in an archive.
        run(List.of(
                "-XX:+UseG1GC",
                "-Xshare:dump",
                "-XX:SharedClassListFile=" + list,
                "-XX:SharedArchiveFile=" + base,
                "-cp",
                jar.toString()));
    }

    private void removeOthers() throws IOException {
        try (DirectoryStream<Path> old = Files.newDirectoryStream(directory, PREFIX + "*" + SUFFIX)) {
            for (Path oldArchive : old) {
                // Deleting an old archive is safe even while another process has it mapped.
                Files.deleteIfExists(oldArchive);
            }
        }
    }

    /**
     * Runs the program briefly to record which classes it loads. A failed run is retried once, because another program
     * may have taken a port that the run needed.
     */
    private void train(String... recording) throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>(List.of(recording));
        arguments.addAll(List.of(
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                // Repeat the Add-Opens entry of the jar's manifest, which the JVM ignores when started with -cp.
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "--add-opens=java.base/java.net=ALL-UNNAMED",
                "-cp",
                jar.toString(),
                TRAINING_RUN));
        try {
            run(arguments);
        } catch (IOException first) {
            run(arguments);
        }
    }

    /** Runs a JVM until it ends. */
    private static void run(List<String> arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-Xms8m", "-Xmn4m", "-Xmx128m", "-Xlog:disable", "-Xlog:all=error:stderr"));
        command.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().removeIf(key -> key.endsWith("JAVA_OPTIONS") || key.equals("JAVA_TOOL_OPTIONS"));
        awaitSuccess(builder.start());
    }

    static void awaitSuccess(Process process) throws IOException, InterruptedException {
        // Kill a hung process, because reading its output would otherwise block forever.
        Worker.named("training-limit").after(Duration.ofSeconds(LIMIT_SECONDS), process.toHandle()::destroyForcibly);
        String last = "";
        try (BufferedReader lines = process.inputReader()) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                last = line.isBlank() ? last : line.strip();
            }
            if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS) || process.exitValue() == KILLED) {
                throw new IOException("the JVM that writes it was killed; it may have run out of memory, or exceeded"
                        + " the limit of " + LIMIT_SECONDS + " seconds");
            }
            if (process.exitValue() != 0) {
                throw new IOException("the JVM did not write it: " + last);
            }
        } finally {
            process.destroyForcibly();
        }
    }

    /** Returns whether this JVM has mapped the archive. This is false if the archive was incompatible. */
    public static boolean isInUse() {
        return Boolean.getBoolean(GIVEN)
                && System.getProperty("java.vm.info", "").contains("sharing");
    }

    /**
     * Returns the JVM options for using the archive.
     *
     * <p>The options map the archive at a fixed address. At any other address, the JVM would have to patch every page,
     * which slows startup and stops processes from sharing the memory.
     */
    public List<String> options() {
        return List.of(
                "-XX:SharedArchiveFile=" + top,
                "-D" + GIVEN + "=true",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:ArchiveRelocationMode=0",
                // If the jar has been replaced, the JVM ignores the outdated archive. That is harmless, so suppress its
                // warning.
                "-Xlog:cds=off",
                "-Xlog:cds+dynamic=off");
    }
}
