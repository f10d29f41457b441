package io.scrimplb.app.access.auth;

import io.scrimplb.app.access.auth.Passwords.Verdict;
import io.scrimplb.app.platform.config.settings.PasswordHashes;
import io.scrimplb.app.platform.metrics.Metrics.Descriptor;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.KebabCase;
import io.scrimplb.io.Sha256;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Verifies passwords for all applications and caches successful checks. Hashing runs on one worker thread, limited to a
 * quarter of a CPU. Thread-safe. A cache hit needs no lock, and a miss holds a lock for microseconds.
 */
public final class PasswordChecks implements AutoCloseable {
    public static final Descriptor PASSWORD_CHECKS = new Descriptor(
            "scrimp_password_checks_total",
            "Password checks that missed the cache, by result: 'right', 'wrong', 'busy' (too many"
                    + " checks were queued) or 'too-many' (too many checks of that client were queued).");

    /** Limits the CPU use of bcrypt: the worker thread may spend {@code 1/SHARE} of its time hashing passwords. */
    private static final int SHARE = 4;

    /**
     * How long the worker may hash at full speed after being idle. This burst allowance lets several users log in at
     * once without throttling.
     */
    private static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * The most time that one bcrypt hash can count against the CPU budget. Without this cap, suspending the process
     * during a hash could block logins long afterwards.
     */
    private static final long MAX_CHARGE_NANOS = MAX_WAIT_NANOS / SHARE;

    /**
     * The least time that a wrong password for an {@code $apr1$} hash counts against the CPU budget. These hashes are so
     * cheap that the budget would otherwise allow hundreds of times more guesses than it does with bcrypt.
     */
    private static final long MIN_APR1_CHARGE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * Maximum number of verified passwords cached. An entry takes about 70 bytes.
     */
    private static final int MAX_KNOWN = 8192;

    /** Maximum number of pending requests to hash a new password. Only operators can make these requests. */
    static final int MAX_NEW_HASHES = 8;

    /**
     * A keyed hash that identifies a successful login in the cache. It covers the client's address as well as the
     * password. An attacker at another address thus never gets a cache hit, and every guess costs a slow password
     * check.
     */
    record Fingerprint(long high, long low) {}

    /**
     * A password submitted by a client.
     *
     * @param hash the stored password hash. For an unknown user, another user's hash serves as a decoy against timing
     *     attacks. Such a login always fails
     */
    record Guess(
            InetAddress client,
            BasicCredentials credentials,
            String hash,
            boolean userExists,
            Fingerprint fingerprint) {
        long network() {
            return ClientAddresses.clientKey(client);
        }

        @Override
        public String toString() {
            return "a password from " + client;
        }
    }

    /** A submitted password and the requests that are waiting for the result of its check. */
    private static final class Attempt {
        private final Guess guess;
        private final long sinceNanos;
        private final Set<Consumer<Verdict>> listeners = new HashSet<>();

        Attempt(Guess guess, long sinceNanos) {
            this.guess = guess;
            this.sinceNanos = sinceNanos;
        }
    }

    private final AuthContext context;
    private final Worker worker;
    private final LongSupplier nanoTime;
    private final BiPredicate<byte[], String> matches;
    private final Map<Verdict, LongAdder> counts = new EnumMap<>(Verdict.class);
    private final byte[] key = new byte[16];

    /** The cache of correct passwords. */
    private final Set<Fingerprint> known = ConcurrentHashMap.newKeySet();

    // Guarded by this.
    private final PasswordQueue<Attempt> queue = new PasswordQueue<>();
    private final Map<Fingerprint, Attempt> undecided = new HashMap<>();
    private boolean planned;

    private final AtomicInteger newHashes = new AtomicInteger();

    // Accessed only on the worker thread.
    private long creditNanos = BURST_NANOS;
    private long creditedNanos;

    /** @param matches tests whether a password matches a hash */
    PasswordChecks(AuthContext context, Worker worker, LongSupplier nanoTime, BiPredicate<byte[], String> matches) {
        this.context = context;
        this.worker = worker;
        this.nanoTime = nanoTime;
        this.matches = matches;
        this.creditedNanos = nanoTime.getAsLong();
        new SecureRandom().nextBytes(key);
        for (Verdict verdict : Verdict.values()) {
            counts.put(verdict, context.metrics().addCounter(PASSWORD_CHECKS, "result", KebabCase.of(verdict)));
        }
    }

    /**
     * Computes the key under which a correct password is cached.
     *
     * @param fixed bytes that identify the user and their password hash
     */
    Fingerprint fingerprint(InetAddress client, byte[] fixed, byte[] password) {
        byte[] head = ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                .putLong(ClientAddresses.network(client))
                .putInt(fixed.length)
                .array();
        ByteBuffer result = ByteBuffer.wrap(Sha256.hash(key, head, fixed, password));
        return new Fingerprint(result.getLong(), result.getLong());
    }

    /** Returns whether this password has already been verified for this client. */
    boolean isKnown(Fingerprint fingerprint) {
        return known.contains(fingerprint);
    }

    /**
     * Checks a password. Identical concurrent attempts share a single check.
     *
     * @param listener receives the verdict on any thread, possibly before this method returns; must not block
     */
    synchronized void check(Guess guess, Consumer<Verdict> listener) {
        Attempt equal = undecided.get(guess.fingerprint());
        if (equal != null) {
            equal.listeners.add(listener);
            return;
        }
        if (isKnown(guess.fingerprint())) {
            listener.accept(Verdict.RIGHT);
            return;
        }
        Attempt attempt = new Attempt(guess, nanoTime.getAsLong());
        attempt.listeners.add(listener);
        if (!queue.admits(guess.network())) {
            decide(attempt, Verdict.TOO_MANY);
            return;
        }
        undecided.put(guess.fingerprint(), attempt);
        Attempt displaced = queue.add(guess.network(), attempt);
        if (displaced != null) {
            decide(displaced, Verdict.BUSY);
        }
        if (!planned) {
            planned = true;
            worker.execute(this::hashNext);
        }
    }

    /**
     * Stops {@code listener} from receiving the verdict on {@code guess}, because the client has disconnected. The
     * password is still checked, and counts as a failed login if it is wrong.
     */
    synchronized void abandon(Guess guess, Consumer<Verdict> listener) {
        Attempt attempt = undecided.get(guess.fingerprint());
        if (attempt != null) {
            attempt.listeners.remove(listener);
        }
    }

    /**
     * Hashes a new password, using the same CPU budget as password checks. The result is empty if too many requests are
     * pending.
     */
    CompletableFuture<Optional<String>> hash(byte[] password) {
        if (newHashes.incrementAndGet() > MAX_NEW_HASHES) {
            newHashes.decrementAndGet();
            return CompletableFuture.completedFuture(Optional.empty());
        }
        CompletableFuture<Optional<String>> made = new CompletableFuture<>();
        worker.execute(() -> {
            refillCredit();
            worker.after(Duration.ofNanos(-creditNanos * SHARE), () -> {
                long start = refillCredit();
                newHashes.decrementAndGet();
                String hash = PasswordHashes.hash(password);
                creditNanos -= Math.min(nanoTime.getAsLong() - start, MAX_CHARGE_NANOS);
                made.complete(Optional.of(hash));
            });
        });
        return made;
    }

    /**
     * Refills the CPU budget for password hashing in proportion to the time since the last call, and returns the
     * current time.
     */
    private long refillCredit() {
        long now = nanoTime.getAsLong();
        creditNanos = Math.min(BURST_NANOS, creditNanos + (now - creditedNanos) / SHARE);
        creditedNanos = now;
        return now;
    }

    private void hashNext() {
        long start = refillCredit();
        Attempt attempt = take(start);
        if (attempt == null) {
            return;
        }
        Guess guess = attempt.guess;
        boolean right = false;
        try {
            right = matches.test(guess.credentials().password(), guess.hash()) && guess.userExists();
        } finally {
            long took = nanoTime.getAsLong() - start;
            long charged = Math.min(took, MAX_CHARGE_NANOS);
            if (!right && guess.hash().startsWith(PasswordHashes.APR1_PREFIX)) {
                charged = Math.max(charged, MIN_APR1_CHARGE_NANOS);
            }
            creditNanos -= charged;
            worker.after(Duration.ofNanos(-creditNanos * SHARE - took), this::hashNext);
            finish(attempt, right);
        }
    }

    private synchronized @Nullable Attempt take(long nowNanos) {
        queue.remove(attempt -> nowNanos - attempt.sinceNanos > MAX_WAIT_NANOS)
                .forEach(late -> decide(late, Verdict.BUSY));
        Attempt next = queue.next();
        planned = next != null;
        return next;
    }

    private synchronized void finish(Attempt attempt, boolean right) {
        Guess guess = attempt.guess;
        if (right) {
            queue.clearStrikes(guess.network());
            if (known.size() >= MAX_KNOWN) {
                known.stream()
                        .skip(ThreadLocalRandom.current().nextInt(known.size()))
                        .findFirst()
                        .ifPresent(known::remove);
            }
            known.add(guess.fingerprint());
        }
        decide(attempt, right ? Verdict.RIGHT : Verdict.WRONG);
    }

    private void decide(Attempt attempt, Verdict verdict) {
        undecided.remove(attempt.guess.fingerprint());
        Objects.requireNonNull(counts.get(verdict)).increment();
        attempt.listeners.forEach(listener -> listener.accept(verdict));
        if (verdict == Verdict.WRONG || verdict == Verdict.TOO_MANY) {
            context.failedLogin().accept(attempt.guess.client());
        }
    }

    @Override
    public void close() {
        worker.close();
    }
}
