package io.scrimplb.app.acme.order;

import io.scrimplb.app.platform.dnsprovider.Delegation;
import java.io.IOException;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves a wildcard's DNS-01 challenge from the built-in name server, to which an NS record delegates it. */
record DelegationSolver(String wildcard, Delegation delegation) implements DnsSolver {
    private static final Logger log = LoggerFactory.getLogger(DelegationSolver.class);

    @Override
    public Proof prepare(String name, String value, Predicate<String> permitted) {
        return new Proof() {
            @Override
            public void present() throws IOException, InterruptedException {
                Delegation.Finding finding = delegation.present(wildcard, value);
                if (finding.isNegative()) {
                    throw new IOException(finding.message());
                }
            }

            @Override
            public String advice() {
                return ". If you have not done so, " + Delegation.instruction(wildcard);
            }

            @Override
            public void cleanup() {
                try {
                    delegation.remove(wildcard, value);
                } catch (IOException e) {
                    log.debug("the challenge of {} cannot be removed: {}", wildcard, e.getMessage());
                }
            }
        };
    }
}
