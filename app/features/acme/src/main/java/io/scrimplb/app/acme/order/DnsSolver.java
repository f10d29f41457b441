package io.scrimplb.app.acme.order;

import java.io.IOException;
import java.util.function.Predicate;

/** Creates and removes the TXT records of DNS-01 (RFC 8555, 8.4). Blocks. Thread-safe. */
interface DnsSolver {
    /**
     * Prepares a challenge's TXT record, without changing DNS yet. Use the returned object to create the record.
     *
     * @param name the record name, such as {@code _acme-challenge.example.com}
     * @param permitted if the name is a CNAME, tests whether the record may be created at the CNAME's target
     * @throws IOException with a one-line message that contains no secrets
     */
    Proof prepare(String name, String value, Predicate<String> permitted) throws IOException;

    /** A TXT record that can be created and removed. */
    interface Proof {
        /**
         * Creates the record and waits until it is visible to the CA.
         *
         * @throws IOException with a one-line message that contains no secrets
         */
        void present() throws IOException, InterruptedException;

        /** Returns a sentence to append if the CA does not find the record although we have no objection. May be empty. */
        default String advice() {
            return "";
        }

        /** Removes the record. Failures are only logged, because a leftover record is harmless. */
        void cleanup() throws InterruptedException;
    }
}
