package io.scrimplb.app.acme.order;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.process.state.UnreadableFiles;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds this load balancer's ACME state: the account, order history, certificates, challenges and peers. The account
 * and the order history are saved to disk, but a failed save is not fatal. Only {@link #now} may be called from outside
 * the event thread.
 */
final class AcmeState {
    private static final Logger log = LoggerFactory.getLogger(AcmeState.class);

    private static final String ACCOUNT = "account.json";
    private static final String LEDGER = "ledger.json";
    private static final String SETTINGS = "settings";
    private static final String PROBE = "probe";

    private final Clock clock;
    private final StateDirectory directory;
    private final UnreadableFiles unreadable;
    private final CertificateStore certificates;
    private final OrderLedger ledger = new OrderLedger();
    private final AcmeOrder.PendingKeys pendingKeys = new AcmeOrder.PendingKeys();
    private final AcmeMembers members = new AcmeMembers();
    private final ActiveChallenges challenges;

    /** Files that could not be written, with the reason. */
    private final Map<String, String> unwritten = new TreeMap<>();

    private @Nullable AcmeAccount account;
    private WantedCertificates wanted = WantedCertificates.NONE;
    private boolean ledgerChanged;

    AcmeState(StateDirectory directory, Clock clock) {
        this.clock = clock;
        this.directory = directory;
        this.unreadable = new UnreadableFiles(directory);
        this.certificates = new CertificateStore(directory.below("certificates"));
        this.challenges = new ActiveChallenges(clock, members);
    }

    /** Reads everything from disk. */
    void load() {
        certificates.load();
        unreadable.findKept();
        readLedger();
        account = readAccount().filter(kept -> !ledger.isLost(kept)).orElse(null);
        // Report an unwritable directory right away.
        checkWritable();
    }

    private void readLedger() {
        try {
            Optional<String> text = directory.read(LEDGER);
            if (text.isPresent()) {
                ledger.merge(OrderLedger.Part.fromJson(text.get()), now());
            }

        } catch (IllegalArgumentException e) {
            unreadable.report(LEDGER, "it is damaged");
        } catch (IOException e) {
            unreadable.report(LEDGER, IoErrorText.text(e));
        }
    }

    private Optional<AcmeAccount> readAccount() {
        try {
            Optional<String> text = directory.read(ACCOUNT);
            return text.isPresent() ? Optional.of(AcmeAccount.read(text.get())) : Optional.empty();
        } catch (IOException | GeneralSecurityException e) {
            unreadable.report(ACCOUNT, IoErrorText.text(e));
            return Optional.empty();
        }
    }

    /** Returns the problems of the files that cannot be read. */
    List<Problem> readProblems() {
        return Stream.concat(unreadable.problems().stream(), certificates.readProblems().stream())
                .toList();
    }

    /**
     * Returns the current time in whole milliseconds, the precision used between load balancers. Failed orders are
     * identified by timestamp, so extra precision could make one failure count twice.
     */
    Instant now() {
        return clock.instant().truncatedTo(ChronoUnit.MILLIS);
    }

    CertificateStore certificates() {
        return certificates;
    }

    OrderLedger ledger() {
        return ledger;
    }

    /** Returns whether a host has a certificate that has not expired, so that its next order is a renewal. */
    boolean hasCertificate(String host) {
        return certificates
                .certificate(host)
                .filter(certificate -> now().isBefore(certificate.notAfter()))
                .isPresent();
    }

    /** Returns the earliest time for a host's next attempt. The time may be in the past. */
    Instant nextAttempt(String host, Instant now) {
        return ledger.nextAttempt(host, hasCertificate(host), now);
    }

    /** Returns the renewal time of each certificate that has not expired, by host. */
    Map<String, Instant> renewals() {
        Map<String, Instant> renewals = new HashMap<>();
        for (IssuedCertificate certificate : certificates.all()) {
            if (hasCertificate(certificate.host())) {
                renewals.put(certificate.host(), renewalTime(certificate));
            }
        }
        return renewals;
    }

    /** Returns whether a host has a certificate whose renewal is not due yet. */
    boolean isUpToDate(String host) {
        return certificates
                .certificate(host)
                .map(this::renewalTime)
                .filter(now()::isBefore)
                .isPresent();
    }

    private Instant renewalTime(IssuedCertificate certificate) {
        return RenewalSchedule.renewalTime(
                certificate.notBefore(),
                certificate.notAfter(),
                ledger.host(certificate.host()).window(),
                certificate.chance());
    }

    /** Saves the fingerprint of the settings, and returns whether it differs from the last one, even of an earlier run. */
    boolean replaceSettings(String fingerprint) {
        try {
            if (directory.read(SETTINGS).equals(Optional.of(fingerprint))) {
                return false;
            }
            directory.write(SETTINGS, fingerprint);
            return true;
        } catch (IOException e) {
            log.debug("cannot compare the settings with the last ones: {}", IoErrorText.text(e));
            return false;
        }
    }

    AcmeOrder.PendingKeys pendingKeys() {
        return pendingKeys;
    }

    ActiveChallenges challenges() {
        return challenges;
    }

    AcmeMembers members() {
        return members;
    }

    WantedCertificates wanted() {
        return wanted;
    }

    void setWanted(WantedCertificates now) {
        wanted = now;
    }

    Optional<AcmeAccount> account() {
        return Optional.ofNullable(account);
    }

    /**
     * Stores a certificate, unless its host already has a newer one. Any pending order for the host is then obsolete,
     * so the order's private key is discarded.
     *
     * @return whether the certificate was stored
     */
    boolean add(IssuedCertificate certificate) {
        boolean added = certificates.add(certificate, wanted.hosts());
        if (added) {
            pendingKeys.remove(certificate.host());
        }
        return added;
    }

    /**
     * Adopts the given ACME account if it is the oldest so far. This makes all load balancers settle on one account.
     * Accounts that the CA no longer knows are ignored.
     *
     * @return whether the account was adopted
     */
    boolean add(AcmeAccount candidate) {
        if (ledger.isLost(candidate) || (account != null && AcmeAccount.BETTER.compare(candidate, account) <= 0)) {
            return false;
        }
        account = candidate;
        write(ACCOUNT, candidate.json());
        return true;
    }

    /** Permanently discards an account that the CA no longer knows. */
    void loseAccount(AcmeAccount lost) {
        ledger.lost(lost);
        ledgerChanged();
        dropLostAccount();
    }

    /**
     * Merges another load balancer's history of certificate orders into the local one.
     *
     * @return whether the local history changed
     */
    boolean merge(OrderLedger.Part part) {
        boolean changed = ledger.merge(part, now());
        if (changed) {
            ledgerChanged();
            dropLostAccount();
        }
        return changed;
    }

    private void dropLostAccount() {
        if (account != null && ledger.isLost(account)) {
            account = null;
            try {
                directory.delete(ACCOUNT);
                unwritten.remove(ACCOUNT);
            } catch (IOException e) {
                log.debug("cannot delete the account file: {}", IoErrorText.text(e));
            }
        }
    }

    /**
     * Marks the order history as modified, so that {@link #saveLedger} writes it to disk. Must be called after each
     * change.
     */
    void ledgerChanged() {
        ledgerChanged = true;
    }

    /** Writes the ledger if it has changed. A failed write is retried by {@link #saveAgain} or on the next change. */
    void saveLedger() {
        if (ledgerChanged) {
            ledgerChanged = false;
            write(LEDGER, Json.text(ledger.contents()));
        }
    }

    /** Retries all failed writes. */
    void saveAgain() {
        certificates.saveAgain();
        ledgerChanged |= unwritten.containsKey(LEDGER);
        saveLedger();
        if (account != null && unwritten.containsKey(ACCOUNT)) {
            write(ACCOUNT, account.json());
        }
        if (!unwritten.isEmpty()) {
            checkWritable();
        }
    }

    private boolean write(String name, String text) {
        try {
            unreadable.keep(name);
            directory.write(name, text);
            unwritten.remove(name);
            return true;
        } catch (IOException e) {
            String why = IoErrorText.text(e);
            if (!why.equals(unwritten.put(name, why))) {
                log.error("{} cannot be written: {}", directory.path().resolve(name), why);
            }
            return false;
        }
    }

    /**
     * Checks that the state directory is writable and that no failed write is waiting for a retry. Do not order
     * certificates unless this check passes, or a restart could lose them.
     *
     * @return a one-line error message, or empty on success
     */
    Optional<String> checkWritable() {
        if (write(PROBE, "") && unwritten.isEmpty()) {
            try {
                directory.delete(PROBE);
            } catch (IOException e) {
                log.debug("cannot delete an empty file: {}", IoErrorText.text(e));
            }
            return Optional.empty();
        }
        return writeProblem();
    }

    /** Returns a one-line error message if the account or the ledger could not be saved. */
    Optional<String> writeProblem() {
        return unwritten.values().stream()
                .findFirst()
                .map(why -> "the state directory " + directory.path() + " cannot be written: " + why);
    }

    /** Discards ledger entries, certificates and keys that are no longer needed. */
    void prune() {
        ledger.prune(wanted.hosts(), now());
        certificates.prune(wanted.hosts(), now());
        pendingKeys.keepOnly(wanted.hosts());
    }

    /** Releases the state directory, so that another process can use it. */
    void close() {
        directory.close();
    }
}
