package io.scrimplb.app.acme.order;

import io.scrimplb.app.core.process.program.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the operator's program that creates and removes a TXT record in DNS: {@code PROGRAM present|cleanup NAME VALUE},
 * where NAME is {@code _acme-challenge.example.com}. The program has to exit with 0, and only after the record has
 * reached all name servers. It gets no secrets: the value will be public, and the variables {@code SCRIMP_*} are
 * removed from its environment. Blocks.
 */
final class DnsHook implements DnsSolver {
    private static final Logger LOG = LoggerFactory.getLogger(DnsHook.class);
    /** Timeout for the hook, long enough for a record to reach all name servers of a zone. */
    static final Duration LONGEST = Duration.ofMinutes(5);

    private final Path program;
    private final Duration longest;

    DnsHook(Path program) {
        this(program, LONGEST);
    }

    DnsHook(Path program, Duration longest) {
        this.program = program;
        this.longest = longest;
    }

    /**
     * Prepares the hook program's calls for the TXT record at {@code name}. If that name is a CNAME, it is not resolved
     * here; the program must follow it.
     */
    @Override
    public Proof prepare(String name, String value, Predicate<String> permitted) {
        return new Proof() {
            @Override
            public void present() throws IOException, InterruptedException {
                DnsHook.this.present(name, value);
            }

            @Override
            public void cleanup() throws InterruptedException {
                DnsHook.this.cleanup(name, value);
            }
        };
    }

    void present(String name, String value) throws IOException, InterruptedException {
        run("present", name, value);
    }

    /** Removes the record. Failures are only logged, because a leftover record is harmless. */
    void cleanup(String name, String value) throws InterruptedException {
        try {
            run("cleanup", name, value);
        } catch (IOException e) {
            LOG.warn("{}", e.getMessage());
        }
    }

    private void run(String action, String name, String value) throws IOException, InterruptedException {
        try {
            String output = Program.run(List.of(program.toString(), action, name, value), longest);
            LOG.debug("acme.dns-hook {} {} done: {}", action, name, OrderFailure.printable(output));
        } catch (IOException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            throw new IOException("acme.dns-hook " + e.getMessage(), e);
        }
    }
}
