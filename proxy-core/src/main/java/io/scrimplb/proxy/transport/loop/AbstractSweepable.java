package io.scrimplb.proxy.transport.loop;

/** Stores the index of a {@link Sweepable}. Channel handlers extend {@link SweepableHandler} instead. */
public abstract class AbstractSweepable implements Sweepable {
    private int sweepIndex = NOT_SWEPT;

    @Override
    public final int sweepIndex() {
        return sweepIndex;
    }

    @Override
    public final void sweepIndex(int index) {
        sweepIndex = index;
    }
}
