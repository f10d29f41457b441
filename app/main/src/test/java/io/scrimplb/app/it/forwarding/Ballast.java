package io.scrimplb.app.it.forwarding;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/** A Java agent that makes its process grow outside the JVM's limits, as a native library would. */
public final class Ballast {
    static final int BYTES = 150 << 20;

    private static final long POLL_NANOS = 10_000_000;

    private Ballast() {}

    /** Returns the JVM option for a process that grows as soon as {@code trigger} exists. */
    static String option(Path trigger) throws IOException {
        Manifest manifest = new Manifest();
        Attributes attributes = manifest.getMainAttributes();
        attributes.putValue("Manifest-Version", "1.0");
        attributes.putValue("Premain-Class", Ballast.class.getName());
        Path jar = trigger.resolveSibling("ballast.jar");
        String entry = Ballast.class.getName().replace('.', '/') + ".class";
        try (var out = new JarOutputStream(Files.newOutputStream(jar), manifest);
                var code = Ballast.class.getResourceAsStream("/" + entry)) {
            out.putNextEntry(new JarEntry(entry));
            code.transferTo(out);
        }
        return "-javaagent:" + jar + "=" + trigger;
    }

    public static void premain(String trigger) {
        Thread thread = new Thread(() -> grow(Path.of(trigger)), "ballast");
        thread.setDaemon(true);
        thread.start();
    }

    private static void grow(Path trigger) {
        while (!Files.exists(trigger)) {
            LockSupport.parkNanos(POLL_NANOS);
        }
        try (FileChannel file = FileChannel.open(trigger, READ, WRITE)) {
            ByteBuffer pages = file.map(FileChannel.MapMode.PRIVATE, 0, BYTES);
            for (int at = 0; at < BYTES; at += 4_096) {
                pages.put(at, (byte) 1);
            }
            LockSupport.park();
            Reference.reachabilityFence(pages);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
