package io.scrimplb.app.platform.process;

import static io.scrimplb.testing.Patience.PATIENCE;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * A worker with a real thread whose time limits decide nothing: a {@linkplain #afterTimeout timeout} never expires, and
 * closing waits for the tasks that are due. If a timer is the subject of a test, take a {@link ManualWorker}.
 */
public final class PatientWorker implements Worker {
    private final Worker real;
    private final LongSupplier clock;

    public PatientWorker(String name) {
        this(name, System::nanoTime);
    }

    /** @param clock tells the time to code that asks this worker for it */
    public PatientWorker(String name, LongSupplier clock) {
        this.real = Worker.named(name);
        this.clock = clock;
    }

    @Override
    public <T> CompletableFuture<T> submit(Callable<T> task) {
        return real.submit(task);
    }

    @Override
    public long nanoTime() {
        return clock.getAsLong();
    }

    @Override
    public Scheduled after(Duration delay, Runnable task) {
        return real.after(delay, task);
    }

    @Override
    public Scheduled afterTimeout(Duration timeout, Runnable task) {
        return Scheduled.NONE;
    }

    @Override
    public Scheduled repeat(Duration first, Duration pause, Runnable task) {
        return real.repeat(first, pause, task);
    }

    @Override
    public boolean close(Duration limit) {
        return real.close(PATIENCE);
    }

    @Override
    public void close() {
        real.close();
    }
}
