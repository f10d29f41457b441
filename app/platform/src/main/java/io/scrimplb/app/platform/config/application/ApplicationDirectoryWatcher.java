package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.platform.config.application.ApplicationDirectory.Reading;
import io.scrimplb.app.platform.config.file.FileTimes;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import java.io.IOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.FileSystems;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches an application directory and reports changes within two seconds. It uses the operating system's file events.
 * It also scans periodically, because network file systems and containers do not report all events.
 *
 * <p>Each result is passed to the consumer as a {@code Reading}. {@link #start} delivers the first result on the
 * caller's thread before returning. Later results are delivered one at a time, on the watcher's daemon thread or in
 * {@link #scanNow}. Problems are included in the result and are not logged.
 */
public final class ApplicationDirectoryWatcher implements AutoCloseable {
    /** Time between two scans if there is no event. */
    private static final Duration RESCAN = Duration.ofMillis(1_800);
    /** Time between two scans while a file appears to be partly written. */
    private static final Duration RESCAN_UNSETTLED = Duration.ofMillis(100);
    /** How long to wait for further events, because saving a file causes several. */
    private static final Duration GATHER = Duration.ofMillis(20);

    private static final Duration CLOSE_WAIT = Duration.ofSeconds(2);
    private static final Logger log = LoggerFactory.getLogger(ApplicationDirectoryWatcher.class);

    private final ApplicationDirectory directory;
    private final DirectoryScan scan;
    private final Optional<LastValidFiles> lastValid;
    private final FileTimes times;
    private final Consumer<Reading> consumer;
    private final Optional<WatchService> events;
    private final Worker worker = Worker.named("application-directory");
    private @Nullable WatchKey watchKey;
    /** The last scan result that was successfully delivered to the consumer. */
    private Reading last;

    private ApplicationDirectoryWatcher(
            ApplicationDirectory directory, Optional<SavedStates> files, Consumer<Reading> consumer) {
        this.lastValid = files.map(own -> new LastValidFiles(own, directory));
        this.directory = directory;
        this.times = new FileTimes(
                files, directory.path().equals(ApplicationDirectory.MOUNTED) ? "mounted-times" : "application-times");
        this.scan = new DirectoryScan(
                directory,
                Clock.systemUTC(),
                lastValid.map(LastValidFiles::read).orElse(Map.of()),
                times);
        this.consumer = consumer;
        this.events = watchService();
        register();
        this.last = scan.scan();
    }

    /**
     * Starts watching a directory, which need not exist yet.
     *
     * @param files stores the last valid content of each file across restarts; empty if there is no state directory
     */
    public static ApplicationDirectoryWatcher start(
            ApplicationDirectory directory, Optional<SavedStates> files, Consumer<Reading> consumer) {
        ApplicationDirectoryWatcher watcher = new ApplicationDirectoryWatcher(directory, files, consumer);
        consumer.accept(watcher.last);
        watcher.worker.repeat(GATHER, watcher::poll);
        return watcher;
    }

    /** Stops watching. Waits up to two seconds for the consumer to finish. */
    @Override
    public void close() {
        // Close the watch service first, which wakes up the worker.
        events.ifPresent(ApplicationDirectoryWatcher::closeQuietly);
        worker.close(CLOSE_WAIT);
        times.save();
    }

    /**
     * Scans whenever the directory changes or a scan is due, until the watcher is closed. If the consumer throws, the
     * worker calls this method again, and the result is delivered again after the next scan.
     */
    private void poll() {
        try {
            while (true) {
                saveState();
                await();
                register();
                scanNow();
            }
        } catch (InterruptedException | ClosedWatchServiceException closed) {
            // The watcher has been closed.
        }
    }

    private synchronized void saveState() {
        lastValid.ifPresent(files -> files.save(scan.validTexts()));
        times.save();
    }

    /**
     * Scans the directory on the calling thread. On return, the consumer has received all changes made before the call.
     */
    public synchronized void scanNow() {
        Reading reading = scan.scan();
        if (!reading.equals(last)) {
            consumer.accept(reading);
        }
        last = reading;
    }

    /** Like {@link ApplicationDirectory#find}, but reads only the application's own file and those that have changed. */
    public synchronized Optional<ApplicationFile> find(String name) {
        return scan.find(name);
    }

    /** Saves files and scans the directory. No scan comes between them, so the consumer gets them all at once. */
    public synchronized void save(List<ApplicationFile> files) throws IOException {
        for (ApplicationFile file : files) {
            file.save();
        }
        scanNow();
    }

    private void await() throws InterruptedException {
        Duration pause;
        synchronized (this) {
            pause = scan.isUnsettled() ? RESCAN_UNSETTLED : RESCAN;
        }
        if (events.isEmpty()) {
            TimeUnit.MILLISECONDS.sleep(pause.toMillis());
            return;
        }
        WatchKey signalled = events.get().poll(pause.toMillis(), TimeUnit.MILLISECONDS);
        if (signalled != null) {
            TimeUnit.MILLISECONDS.sleep(GATHER.toMillis());
            signalled.pollEvents();
            signalled.reset();
        }
    }

    /** Registers for file events if necessary, such as after the directory was created or replaced. */
    private void register() {
        if (events.isEmpty() || (watchKey != null && watchKey.isValid())) {
            return;
        }
        try {
            watchKey = directory
                    .path()
                    .register(
                            events.get(),
                            StandardWatchEventKinds.ENTRY_CREATE,
                            StandardWatchEventKinds.ENTRY_MODIFY,
                            StandardWatchEventKinds.ENTRY_DELETE);
        } catch (IOException notThere) {
            watchKey = null;
        }
    }

    private static Optional<WatchService> watchService() {
        try {
            return Optional.of(FileSystems.getDefault().newWatchService());
        } catch (IOException | UnsupportedOperationException none) {
            log.debug("No file events on this system, scanning periodically instead: {}", none.toString());
            return Optional.empty();
        }
    }

    private static void closeQuietly(WatchService service) {
        try {
            service.close();
        } catch (IOException ignored) {
            log.debug("Cannot close the watch service: {}", ignored.toString());
        }
    }
}
