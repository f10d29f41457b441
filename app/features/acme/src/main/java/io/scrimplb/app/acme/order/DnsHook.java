package io.scrimplb.app.acme.order;

import io.scrimplb.app.platform.process.program.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and removes DNS TXT records by running a program that the operator supplies. Calls block until the program
 * exits.
 *
 * <p>The command line is {@code PROGRAM present|cleanup NAME VALUE}, with a NAME such as {@code
 * _acme-challenge.example.com}. The program must wait until the record has reached all name servers, and then exit with
 * status 0.
 *
 * <p>The program receives no secrets. VALUE is public, and all {@code SCRIMP_*} environment variables are removed.
 */
final class DnsHook implements DnsSolver {
    private static final Logger log = LoggerFactory.getLogger(DnsHook.class);
    /** Timeout for the hook, long enough for a record to reach all name servers of a zone. */
    static final Duration LONGEST = Duration.ofMinutes(5);

    private final Path program;
    private final Duration longest;

    DnsHook(Path program, Duration longest) {
        this.program = program;
        this.longest = longest;
    }

    DnsHook(Path program) {
        this(program, LONGEST);
    }

    /**
     * Returns an object that creates and removes the TXT record by running the hook program. If {@code name} is a
     * CNAME, the program is responsible for following it.
     */
    @Override
    public Proof prepare(String name, String value, Predicate<String> permitted) {
        return new Proof() {
            @Override
            public void present() throws IOException, InterruptedException {
                run("present", name, value);
            }

            @Override
            public void cleanup() throws InterruptedException {
                try {
                    run("cleanup", name, value);
                } catch (IOException e) { // A leftover record is harmless.
                    log.warn("{}", e.getMessage());
                }
            }
        };
    }

    private void run(String action, String name, String value) throws IOException, InterruptedException {
        try {
            Program.run(List.of(program.toString(), action, name, value), longest);
            log.debug("acme.dns-hook {} {} done", action, name);
        } catch (IOException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            throw new IOException("acme.dns-hook " + e.getMessage(), e);
        }
    }
}
