package io.scrimplb.app.platform.process;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.seed.address.HostAddresses;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a process start before the machine has every address that its configuration names, because a VPN often comes up
 * after the services. What needs such an address waits for it, and never uses another one instead. Thread-safe.
 *
 * <p>A missing address may also be a typo. A process that replaces another therefore waits only for the addresses that
 * the other one was configured with.
 */
public final class LateAddresses implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(LateAddresses.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** Thrown if the machine does not have an address at present. The message is one line that names the setting. */
    public static final class MissingException extends Exception {
        private static final long serialVersionUID = 1;

        public MissingException(String message) {
            super(message);
        }
    }

    /** Does what needs the address. May block, and is repeated on a background thread until it succeeds. */
    @FunctionalInterface
    public interface Attempt<T> {
        T run() throws MissingException, StartException;
    }

    private final Set<String> configured = ConcurrentHashMap.newKeySet();
    private final List<Wait<?>> waits = new CopyOnWriteArrayList<>();
    private volatile Predicate<String> mayWait = address -> true;

    /**
     * Checks that a socket can be bound to an address now. A wildcard address always passes.
     *
     * @param key the configuration key that names the address
     */
    public static void requirePresent(String key, InetAddress address) throws MissingException {
        if (!address.isAnyLocalAddress() && !HostAddresses.canBind(address)) {
            throw new MissingException(key + " " + address.getHostAddress() + " is not an address of this machine");
        }
    }

    /** @param addresses what {@link #configured} returned in the process that this one replaces */
    public void waitOnlyFor(Set<String> addresses) {
        mayWait = addresses::contains;
    }

    /** Returns the addresses that were passed to {@link #use}, whether they are missing or not. */
    public Set<String> configured() {
        return Set.copyOf(configured);
    }

    /**
     * Runs an attempt now, or as soon as its address has appeared.
     *
     * @param address the IP address, host name or resolver in the configuration
     * @param consequence a clause that tells the operator what does not work without the address
     * @return the result of the attempt, which is already there unless the address is missing
     * @throws StartException if the first attempt throws it, or if this process may not wait for the address
     */
    public <T> CompletableFuture<T> use(String address, String consequence, Attempt<T> attempt) throws StartException {
        configured.add(address);
        try {
            return CompletableFuture.completedFuture(attempt.run());
        } catch (MissingException e) {
            if (!mayWait.test(address)) {
                throw new StartException(
                        StartException.Kind.CONFIGURATION,
                        e.getMessage() + "; correct the setting, or bring the address up first");
            }
            var wait = new Wait<>(address, consequence, attempt, e);
            waits.add(wait);
            wait.start();
            return wait.result;
        }
    }

    /** Returns a problem for each attempt that has not succeeded yet. */
    public List<Problem> problems() {
        return waits.stream().map(Wait::problem).toList();
    }

    /** Stops trying. Does not block. */
    @Override
    public void close() {
        waits.forEach(wait -> wait.worker.close());
    }

    private final class Wait<T> {
        private final String address;
        private final String consequence;
        private final Attempt<T> attempt;
        private final Worker worker = Worker.named("late-address");
        private final CompletableFuture<T> result = new CompletableFuture<>();
        private final Instant since = Instant.now();
        private volatile String error;

        Wait(String address, String consequence, Attempt<T> attempt, MissingException first) {
            this.address = address;
            this.consequence = consequence;
            this.attempt = attempt;
            this.error = String.valueOf(first.getMessage());
        }

        void start() {
            log.warn("{}", problem().details());
            worker.repeat(INTERVAL, this::retry);
        }

        private void retry() {
            try {
                T value = attempt.run();
                log.info("{} is available now", address);
                waits.remove(this);
                worker.close();
                result.complete(value);
            } catch (MissingException | StartException e) {
                // The process is serving by now, so even a port that is in use is no reason to end it.
                error = String.valueOf(e.getMessage());
            }
        }

        Problem problem() {
            return PlatformProblem.ADDRESS_MISSING
                    .about(address, arg("error", error), arg("consequence", consequence))
                    .withSince(since);
        }
    }
}
