package io.scrimplb.app.acme.order;

/**
 * A reason that our own check has found against an order. It is advice: it may delay the order, but never prevents it.
 * {@link Dispute} says for how long.
 *
 * @param explanation one line for the operator
 * @param isNegative whether we expect the order to fail. Otherwise the check is inconclusive
 */
record Objection(String explanation, boolean isNegative) {
    /** Receives the objections to one order. Blocks briefly. */
    @FunctionalInterface
    interface Handler {
        /**
         * Returns if the order is to go on despite the objection.
         *
         * @throws OrderFailure if the order has to wait
         */
        void overrule(Objection objection) throws OrderFailure, InterruptedException;
    }

    static Objection negative(String explanation) {
        return new Objection(explanation, true);
    }

    static Objection inconclusive(String explanation) {
        return new Objection(explanation, false);
    }
}
