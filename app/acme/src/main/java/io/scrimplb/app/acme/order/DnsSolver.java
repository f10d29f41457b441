package io.scrimplb.app.acme.order;

import java.io.IOException;
import java.util.function.Predicate;

/** Creates and removes the TXT records of DNS-01 (RFC 8555, 8.4). Blocks. Thread-safe. */
interface DnsSolver {
    /**
     * Decides where a record belongs, and changes nothing yet.
     *
     * @param name such as {@code _acme-challenge.example.com}
     * @param permitted other names that may get the record, if a CNAME leads there
     * @throws IOException the message is one line without secrets
     */
    Proof prepare(String name, String value, Predicate<String> permitted) throws IOException;

    /** One record. */
    interface Proof {
        /**
         * Returns when the authority can see the record.
         *
         * @throws IOException the message is one line without secrets
         */
        void present() throws IOException, InterruptedException;

        /** Only logs a failure, because a leftover record does no harm. */
        void cleanup() throws InterruptedException;
    }
}
