package io.scrimplb.app.acme.order;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.seed.io.IoErrorText;
import io.scrimplb.seed.io.JsonBindingException;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Everything that this load balancer knows about automatic certificates: the account, the {@link OrderLedger}, the
 * certificates, the challenges and the other load balancers. The account and the ledger are also on disk. If they
 * cannot be written, they are used all the same, and a restart loses them. Only for the event thread, except
 * {@link #now}.
 */
final class AcmeState {
    private static final Logger LOG = LoggerFactory.getLogger(AcmeState.class);

    private static final String ACCOUNT = "account.json";
    private static final String LEDGER = "ledger.json";
    private static final String PROBE = "probe";

    private final Clock clock;
    private final StateDirectory directory;
    private final JsonTrees mapper = new JsonTrees();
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
        this.certificates = new CertificateStore(directory.below("certificates"));
        this.challenges = new ActiveChallenges(clock, members);
    }

    /** Reads everything from disk. */
    void load() {
        certificates.load().forEach(problem -> LOG.warn("{}", problem));
        readLedger();
        account = readAccount().filter(kept -> !ledger.isLost(kept)).orElse(null);
        // Reports at once if nothing can be written here.
        checkWritable();
    }

    private void readLedger() {
        try {
            Optional<String> text = directory.read(LEDGER);
            if (text.isPresent()) {
                ledger.merge(OrderLedger.Part.fromJson(mapper.readTree(text.get())), now());
            }
        } catch (JsonProcessingException e) {
            LOG.warn("ignoring {}: it is not valid JSON", directory.path().resolve(LEDGER));
        } catch (JsonBindingException e) {
            LOG.warn("ignoring {}: {}", directory.path().resolve(LEDGER), e.getMessage());
        } catch (IOException e) {
            LOG.warn("ignoring {}: {}", directory.path().resolve(LEDGER), IoErrorText.text(e));
        }
    }

    private Optional<AcmeAccount> readAccount() {
        try {
            Optional<String> text = directory.read(ACCOUNT);
            return text.isPresent() ? Optional.of(AcmeAccount.read(text.get())) : Optional.empty();
        } catch (IOException | GeneralSecurityException e) {
            LOG.warn("ignoring {}: {}", directory.path().resolve(ACCOUNT), IoErrorText.text(e));
            setAccountAside();
            return Optional.empty();
        }
    }

    /** Keeps a broken file from being overwritten by the next account, because somebody may still repair it. */
    private void setAccountAside() {
        try {
            LOG.warn("the file was renamed to {}", directory.setAside(ACCOUNT));
        } catch (IOException e) {
            LOG.warn("cannot rename the file: {}", IoErrorText.text(e));
        }
    }

    /** Has the precision of the ledger's JSON, so that a failure which comes back from another load balancer is not counted twice. */
    Instant now() {
        return clock.instant().truncatedTo(ChronoUnit.MILLIS);
    }

    CertificateStore certificates() {
        return certificates;
    }

    OrderLedger ledger() {
        return ledger;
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

    void wanted(WantedCertificates now) {
        wanted = now;
    }

    Optional<AcmeAccount> account() {
        return Optional.ofNullable(account);
    }

    /**
     * Keeps a certificate if it is better than the present one. That also ends the order for its host, whoever made it.
     *
     * @return whether it was kept
     */
    boolean add(IssuedCertificate certificate) {
        boolean added = certificates.add(certificate, wanted.hosts());
        if (added) {
            pendingKeys.remove(certificate.host());
        }
        return added;
    }

    /**
     * Uses an account if there is none, or if it is older than the present one, unless the authority has lost it.
     *
     * @return whether it is used now
     */
    boolean add(AcmeAccount candidate) {
        if (ledger.isLost(candidate) || (account != null && AcmeAccount.BETTER.compare(candidate, account) <= 0)) {
            return false;
        }
        account = candidate;
        write(ACCOUNT, candidate.json());
        return true;
    }

    /** Forgets an account that the authority no longer knows, and never uses it again. */
    void loseAccount(AcmeAccount lost) {
        ledger.lost(lost);
        ledgerChanged();
        dropLostAccount();
    }

    /**
     * Adds what another load balancer has in its ledger.
     *
     * @return whether anything was new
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
                LOG.debug("cannot delete the account file: {}", IoErrorText.text(e));
            }
        }
    }

    /** Has to be called after each change of the ledger, so that {@link #saveLedger} writes it. */
    void ledgerChanged() {
        ledgerChanged = true;
    }

    /** Writes the ledger if it has changed. After a failure {@link #saveAgain} repeats it, or the next change. */
    void saveLedger() {
        if (ledgerChanged) {
            ledgerChanged = false;
            write(LEDGER, mapper.text(ledger.contents().toJson()));
        }
    }

    /** Tries again to write what could not be written. */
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
            directory.write(name, text);
            unwritten.remove(name);
            return true;
        } catch (IOException e) {
            String why = IoErrorText.text(e);
            if (!why.equals(unwritten.put(name, why))) {
                LOG.error("{} cannot be written: {}", directory.path().resolve(name), why);
            }
            return false;
        }
    }

    /**
     * Tests whether the disk can be written. An order that could not be remembered must not be made.
     *
     * @return the reason if not, one line
     */
    Optional<String> checkWritable() {
        if (write(PROBE, "") && unwritten.isEmpty()) {
            try {
                directory.delete(PROBE);
            } catch (IOException e) {
                LOG.debug("cannot delete an empty file: {}", IoErrorText.text(e));
            }
            return Optional.empty();
        }
        return writeProblem();
    }

    /** Why the account or the ledger is not on disk, one line; empty if both are. */
    Optional<String> writeProblem() {
        return unwritten.values().stream()
                .findFirst()
                .map(why -> "the state directory " + directory.path() + " cannot be written: " + why);
    }

    /** Forgets what is no longer needed. */
    void prune() {
        ledger.prune(wanted.hosts(), now());
        certificates.prune(wanted.hosts(), now());
        pendingKeys.keepOnly(wanted.hosts());
    }

    /** Lets another process use the directory. */
    void close() {
        directory.close();
    }
}
