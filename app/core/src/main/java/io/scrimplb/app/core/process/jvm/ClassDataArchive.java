package io.scrimplb.app.core.process.jvm;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import io.scrimplb.app.core.process.Worker;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarFile;
import java.util.zip.ZipEntry;

/**
 * The program's classes as the JVM has them in memory (class data sharing, JEP 310 and 350). A process that maps this file
 * starts faster, and processes on one machine share the memory.
 *
 * <p>An archive fits one jar and one build of the JVM. Both are in its name, so an archive that no longer fits is not found,
 * and the next one replaces it. If it does not fit although the name does, the JVM starts without it.
 */
public final class ClassDataArchive {
    private static final String PREFIX = "classes-";
    private static final String SUFFIX = ".jsa";
    private static final String CLASS = ".class";
    private static final String TRAINING_RUN = "io.scrimplb.app.main.cli.TrainingRun";

    /** Name of a system property that tells a process that it was given an archive. */
    private static final String GIVEN = "scrimp.classes-archived";

    private static final int LIMIT_SECONDS = 120;

    private final Path jar;
    private final Path directory;
    private final Path file;

    private ClassDataArchive(Path jar, Path directory, Path file) {
        this.jar = jar;
        this.directory = directory;
        this.file = file;
    }

    /**
     * The archive of a jar for the JVM that runs this.
     *
     * @param directory where archives are kept
     */
    public static ClassDataArchive of(Path jar, Path directory) throws IOException {
        String version = Runtime.version().toString().replaceAll("[^0-9A-Za-z.+-]", "");
        // As the JVM does, which compares size and time of the jar.
        String program = Files.size(jar) + "-" + Files.getLastModifiedTime(jar).to(TimeUnit.SECONDS);
        Path absolute = directory.toAbsolutePath().normalize();
        return new ClassDataArchive(jar, absolute, absolute.resolve(PREFIX + version + "-" + program + SUFFIX));
    }

    /**
     * Creates the archive unless it is there, and removes those of other versions. Takes some seconds.
     *
     * @throws IOException also if every user may write to the directory: the JVM runs whatever code an archive has
     */
    public void ensure() throws IOException, InterruptedException {
        Files.createDirectories(directory);
        PosixFileAttributeView rights = Files.getFileAttributeView(directory, PosixFileAttributeView.class);
        if (rights != null && rights.readAttributes().permissions().contains(PosixFilePermission.OTHERS_WRITE)) {
            throw new IOException("this directory is world-writable, so any user could inject code into the program");
        }
        if (Files.isRegularFile(file)) {
            return;
        }
        Path work = Files.createTempDirectory(directory, "making-classes");
        try {
            Path list = work.resolve("list");
            Path created = work.resolve("archive");
            train(list);
            Files.write(list, ownClasses(), StandardOpenOption.APPEND);
            // The archive has objects too, which only G1 can write.
            run(
                    "-XX:+UseG1GC",
                    "-Xshare:dump",
                    "-XX:SharedClassListFile=" + list,
                    "-XX:SharedArchiveFile=" + created,
                    "-cp",
                    jar.toString());
            removeOthers();
            Files.move(created, file, ATOMIC_MOVE, REPLACE_EXISTING);
        } finally {
            try (DirectoryStream<Path> left = Files.newDirectoryStream(work)) {
                for (Path each : left) {
                    Files.deleteIfExists(each);
                }
            }
            Files.deleteIfExists(work);
        }
    }

    private void removeOthers() throws IOException {
        try (DirectoryStream<Path> old = Files.newDirectoryStream(directory, PREFIX + "*" + SUFFIX)) {
            for (Path each : old) {
                // A process that uses it keeps it until it ends.
                Files.deleteIfExists(each);
            }
        }
    }

    /** Lists the classes that processes usually need. Tries twice, because another program may take a port that the run has chosen. */
    private void train(Path list) throws IOException, InterruptedException {
        String[] arguments = {
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-XX:DumpLoadedClassList=" + list,
            // As the manifest does for 'java -jar'.
            "--add-opens=java.base/java.nio=ALL-UNNAMED",
            "-cp",
            jar.toString(),
            TRAINING_RUN
        };
        try {
            run(arguments);
        } catch (IOException first) {
            run(arguments);
        }
    }

    /** All classes of the program itself, so that a process never needs the jar for one of them. */
    private List<String> ownClasses() throws IOException {
        try (JarFile program = new JarFile(jar.toFile())) {
            return program.stream()
                    .map(ZipEntry::getName)
                    .filter(name -> name.startsWith("io/scrimplb/") && name.endsWith(CLASS))
                    .map(name -> name.substring(0, name.length() - CLASS.length()))
                    .toList();
        }
    }

    /** Runs a JVM until it ends. */
    private static void run(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-Xmx128m", "-Xlog:disable", "-Xlog:all=error:stderr"));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().removeIf(key -> key.endsWith("JAVA_OPTIONS") || key.equals("JAVA_TOOL_OPTIONS"));
        Process process = builder.start();
        // Otherwise a process that hangs would be read for ever.
        Worker.named("training-limit").after(Duration.ofSeconds(LIMIT_SECONDS), process::destroyForcibly);
        String last = "";
        try (BufferedReader lines = process.inputReader()) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                last = line.isBlank() ? last : line.strip();
            }
            if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw new IOException("the JVM did not write it: " + last);
            }
        } finally {
            process.destroyForcibly();
        }
    }

    /** Whether this JVM has mapped such an archive. It has not if the archive does not fit. */
    public static boolean isInUse() {
        return Boolean.getBoolean(GIVEN)
                && System.getProperty("java.vm.info", "").contains("sharing");
    }

    /**
     * Options for the JVM that maps the archive. It gets the address that the archive was made for. Otherwise the JVM would
     * change every page of it, which takes time, and no two processes could share it.
     */
    public List<String> options() {
        return List.of(
                "-XX:SharedArchiveFile=" + file,
                "-D" + GIVEN + "=true",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:ArchiveRelocationMode=0",
                // Not a word if the jar was replaced and the archive was not.
                "-Xlog:cds=off",
                "-Xlog:cds+dynamic=off");
    }
}
