package io.scrimplb.app.it.floods;

import io.scrimplb.app.main.runtime.SignalLoop;
import io.scrimplb.app.platform.feature.RunningRole;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/** A role that takes all memory there is and gives none back. In a process of its own. */
final class Glutton implements RunningRole {
    private final ExecutorService worker = Executors.newSingleThreadExecutor();
    private final Thread eating = new Thread(this::eat, "eating");
    private volatile @Nullable Object held;

    public static void main(String[] args) {
        SignalLoop.install().await(new Glutton());
    }

    /** Begins to eat with the first task: the start is not what is tested. */
    private void execute(Runnable task) {
        if (!eating.isAlive() && held == null) {
            eating.setDaemon(true);
            eating.start();
        }
        worker.execute(task);
    }

    private void eat() {
        while (true) {
            try {
                held = new Object[] {held, new byte[1024]};
            } catch (OutOfMemoryError e) {
                // On to what the others give back.
                Thread.yield();
            }
        }
    }

    @Override
    public Map<String, Executor> threads() {
        return Map.of("the worker", this::execute);
    }

    @Override
    public void reload() {}

    @Override
    public boolean drain() {
        return true;
    }

    @Override
    public void close() {
        worker.shutdownNow();
    }
}
