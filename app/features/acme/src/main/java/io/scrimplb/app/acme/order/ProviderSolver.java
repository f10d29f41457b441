package io.scrimplb.app.acme.order;

import io.scrimplb.app.platform.dnsprovider.ChallengeDns;
import io.scrimplb.app.platform.dnsprovider.TxtRecord;
import java.io.IOException;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the TXT records for DNS-01 challenges at the DNS provider configured in {@code acme.dns}. */
final class ProviderSolver implements DnsSolver {
    private static final Logger log = LoggerFactory.getLogger(ProviderSolver.class);

    private final ChallengeDns dns;

    ProviderSolver(ChallengeDns dns) {
        this.dns = dns;
    }

    @Override
    public Proof prepare(String name, String value, Predicate<String> permitted) throws IOException {
        TxtRecord record = dns.locate(name, value, permitted);
        return new Proof() {
            /**
             * Whether the request to add the record failed. The record might exist anyway, for example after a timeout.
             */
            private boolean refused;

            @Override
            public void present() throws IOException, InterruptedException {
                refused = true;
                dns.add(record);
                refused = false;
                dns.await(record);
            }

            @Override
            public void cleanup() throws InterruptedException {
                try {
                    dns.remove(record);
                } catch (IOException e) {
                    // Skip the warning if adding the record failed too, because that error has already been reported.
                    if (!refused) {
                        log.warn(
                                "the TXT record {} cannot be removed; delete it manually at your DNS provider. The error was: {}",
                                record.name(),
                                OrderFailure.excerpt(String.valueOf(e.getMessage())));
                    }
                }
            }
        };
    }
}
