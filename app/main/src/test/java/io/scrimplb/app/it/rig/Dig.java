package io.scrimplb.app.it.rig;

import static io.scrimplb.testing.Patience.PATIENCE;

import io.scrimplb.app.platform.process.program.Program;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Asks one name server with the program {@code dig}. Without it the test is skipped, so make this outside of {@link Waiting}. */
public final class Dig {
    private final List<String> command;

    /** A server on loopback. */
    public Dig(int port) {
        this(List.of(), "127.0.0.1", port);
    }

    /** @param host see {@link Fabric#on} */
    public Dig(List<String> host, String server, int port) {
        command = new ArrayList<>(host);
        command.addAll(List.of(Rig.find("dig", "bind9-dnsutils").toString(), "-r", "@" + server, "-p", "" + port));
    }

    /** What dig prints, as one line. Waits long for the answer, so it suits a server that is known to work. */
    public String ask(String... arguments) throws IOException {
        return run(Stream.concat(Stream.of("+time=5", "+tries=6"), Stream.of(arguments)));
    }

    /** The addresses of a name. Fails after a second without an answer, so it suits {@link Waiting}. */
    public Set<String> addresses(String name, String type) throws IOException {
        return Stream.of(run(Stream.of("+time=1", "+tries=1", "+short", name, type))
                        .split(" "))
                .filter(word -> !word.isEmpty())
                .collect(Collectors.toSet());
    }

    /** Waits until a name has exactly these IPv4 addresses. */
    public Duration await(String name, String... addresses) {
        return Waiting.until(
                name + " has " + List.of(addresses), () -> addresses(name, "A").equals(Set.of(addresses)));
    }

    private String run(Stream<String> arguments) throws IOException {
        return Program.outputOf(Stream.concat(command.stream(), arguments).toList(), PATIENCE);
    }
}
