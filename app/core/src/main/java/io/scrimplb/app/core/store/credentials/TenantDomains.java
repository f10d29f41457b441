package io.scrimplb.app.core.store.credentials;

import io.scrimplb.app.core.process.Worker;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Tracks the set of domains for which tenants have valid credentials. Thread-safe. */
public final class TenantDomains {
    /**
     * The maximum interval between credential checks. Periodic checks are needed because a clock change or secret
     * rotation can invalidate a credential without changing the store.
     */
    private static final Duration RECHECK = Duration.ofSeconds(30);

    private final CredentialStore store;
    private final CredentialDirectory directory;
    private final Consumer<Set<String>> listener;

    // Guarded by this.
    private Set<String> domains = Set.of();
    private Worker.Scheduled recheck = Worker.Scheduled.NONE;

    /**
     * Creates the tracker.
     *
     * @param listener called with the domains after each change; must not block
     */
    public TenantDomains(CredentialStore store, CredentialDirectory directory, Consumer<Set<String>> listener) {
        this.store = store;
        this.directory = directory;
        this.listener = listener;
    }

    /**
     * Returns the current domains and starts reporting changes to the listener. Call this method once, after the store
     * has read its file.
     */
    public synchronized Set<String> follow() {
        store.onChange(this::update);
        domains = read();
        return domains;
    }

    private synchronized void update() {
        Set<String> next = read();
        if (!next.equals(domains)) {
            domains = next;
            listener.accept(next);
        }
    }

    /**
     * Returns the domains covered by the tenants' valid credentials. Also schedules the next read, because the store
     * sends no notification when a credential expires.
     */
    private Set<String> read() {
        List<IssuedCredential> valid = directory.ofTenants();
        recheck.cancel();
        if (!valid.isEmpty()) {
            Duration wait = valid.stream()
                    .flatMap(one -> one.expires().stream())
                    .map(end -> Duration.between(store.now(), end))
                    .reduce(RECHECK, BinaryOperator.minBy(Comparator.naturalOrder()));
            recheck = store.worker().after(wait, this::update);
        }
        return valid.stream().flatMap(one -> one.claims().domains().stream()).collect(Collectors.toSet());
    }
}
