package io.scrimplb.app.it.containers;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * A program {@code docker} whose {@code run} and {@code create} start a server on loopback, as a container of a {@link ScriptedEngine}.
 * The last word is the image, and the server answers with it. Images that begin with these words are faulty: {@code
 * error} answers 500, {@code hang} never answers, {@code crash} exits, and {@code missing} does not exist.
 */
final class ScriptedDocker {
    private final Rig rig;
    private final ScriptedEngine engine;
    private final Path program;
    private final int port = RefusingAddress.portForLater();
    private final AtomicInteger created = new AtomicInteger();
    private final AtomicInteger visitsToFaulty = new AtomicInteger();
    private final CompletableFuture<Void> slowAnswers = new CompletableFuture<>();
    private final AtomicInteger slowRequests = new AtomicInteger();

    ScriptedDocker(Rig rig, ScriptedEngine engine, Path directory) throws IOException {
        this.rig = rig;
        this.engine = engine;
        TestEndpoint daemon = rig.closing(TestEndpoint.of((request, in, out) ->
                TestEndpoint.reply(out, run(request.headers().get("x-words")) ? "0" : "125")));
        program = directory.resolve("docker");
        // A fresh machine may have no curl.
        Files.writeString(program, """
                #!/usr/bin/env bash
                exec 3<>/dev/tcp/127.0.0.1/PORT
                printf 'GET / HTTP/1.1\\r\\nHost: docker\\r\\nX-Words: %s\\r\\n\\r\\n' "$*" >&3
                while read -r line <&3 && [[ $line != $'\\r' ]]; do :; done
                read -r -n 1 answer <&3
                [[ $answer == 0 ]] || exit 125
                """.replace("PORT", "" + daemon.port()));
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
        rig.closing(this::answerSlowRequests);
    }

    String program() {
        return program.toString();
    }

    /** Returns how many POSTs, which only visitors send, have reached a faulty image. */
    int visitsToFaulty() {
        return visitsToFaulty.get();
    }

    /** Returns how many requests for {@code /slow} have arrived. They wait for {@link #answerSlowRequests}. */
    int slowRequests() {
        return slowRequests.get();
    }

    void answerSlowRequests() {
        slowAnswers.complete(null);
    }

    /** @return whether the container was created */
    boolean run(String line) throws IOException {
        List<String> words = List.of(line.split(" "));
        String image = words.get(words.size() - 1);
        String name = valuesOf(words, "--name").get(0);
        if (image.equals("missing") || engine.states().containsKey(name)) {
            return false;
        }
        String id = "id" + created.incrementAndGet();
        String address = "127.0.0." + (1 + created.get());
        ObjectNode container = ScriptedEngine.container(
                        name, address, port, valuesOf(words, "--label").toArray(String[]::new))
                .put("Id", id)
                .put("Output", "this is " + image + "\n");
        valuesOf(words, "-v")
                .forEach(path -> container
                        .withArray("Mounts")
                        .addObject()
                        .put("Destination", path)
                        .put("RW", true));
        if (words.get(0).equals("create")) {
            container.withObject("/State").put("Status", "created").put("StartedAt", "0001-01-01T00:00:00Z");
        }
        if (image.equals("crash")) {
            container.put("Crashes", true);
        } else {
            rig.closing(TestEndpoint.at(
                    new InetSocketAddress(address, port), (request, in, out) -> answer(id, image, request, in, out)));
        }
        engine.run(container);
        return true;
    }

    private void answer(String id, String image, TestEndpoint.Request request, InputStream in, OutputStream out)
            throws IOException {
        in.readNBytes(Integer.parseInt(request.headers().getOrDefault("content-length", "0")));
        if (request.target().equals("/slow")) {
            slowRequests.incrementAndGet();
            slowAnswers.join();
        }
        boolean faulty = image.equals("error") || image.equals("hang");
        visitsToFaulty.addAndGet(faulty && request.method().equals("POST") ? 1 : 0);
        if (image.equals("hang")) {
            in.readAllBytes();
        } else if (faulty || !engine.isRunning(id)) {
            out.write("HTTP/1.1 500 Broken\r\nContent-Length: 0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        } else {
            TestEndpoint.reply(out, image);
        }
    }

    private static List<String> valuesOf(List<String> words, String option) {
        return IntStream.range(1, words.size())
                .filter(i -> words.get(i - 1).equals(option))
                .mapToObj(words::get)
                .toList();
    }
}
