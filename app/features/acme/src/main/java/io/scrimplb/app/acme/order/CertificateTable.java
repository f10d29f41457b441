package io.scrimplb.app.acme.order;

import io.scrimplb.app.platform.certificates.SealedBox;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.peers.TableSnapshot;
import io.scrimplb.app.platform.peers.TableStorage;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Member;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exposes the ACME state for replication: certificates, the account and the order history. Private keys are always
 * encrypted for the receiving peer with {@link SealedBox}. Confined to the event thread.
 */
final class CertificateTable implements TableStorage<CertificateTable.Entry> {
    /**
     * The kinds of data that load balancers copy from each other, in the order of transfer.
     *
     * <p>{@code LEDGER} precedes {@code ACCOUNT}, so that we already know which accounts are invalid.
     *
     * <p>{@code CERTIFICATE} precedes {@code HOST_RECORD}, the host's order history. Otherwise, an interrupted transfer
     * could leave us without a certificate, yet believing that no order is needed.
     */
    enum Kind {
        /** The history of certificate orders across all hosts, such as the times of recent orders. */
        LEDGER,
        ACCOUNT,
        CERTIFICATE,
        HOST_RECORD
    }

    /**
     * A replicated item, such as a certificate.
     *
     * @param host the host name; empty if {@code kind} is {@code LEDGER} or {@code ACCOUNT}
     * @param text the content. Empty until {@link #export} prepares the entry for sending, because comparisons need
     *     only the version
     */
    record Entry(Kind kind, String host, long version, String text) {
        String key() {
            return kind.ordinal() + host;
        }
    }

    static final TableDefinition<Entry> DEFINITION = TableDefinition.of(
                    "acme", Codec.of(Entry.class).lines(), Entry::key, Entry::version)
            .withFetch(TableDefinition.Fetch.NEW_DIFFERENCES)
            .withInterval(Duration.ofMinutes(1))
            .withTimeout(AcmeMembers.SYNC_TIMEOUT);

    private static final Logger log = LoggerFactory.getLogger(CertificateTable.class);
    private static final Codec<OrderLedger.Part> LEDGER = new Codec<>(Json::text, OrderLedger.Part::fromJson);
    private static final String ACCOUNT_CONTEXT = "account";

    private final AcmeState state;
    private final SealedBox box;
    private final Runnable onChange;

    CertificateTable(AcmeState state, SealedBox box, Runnable onChange) {
        this.state = state;
        this.box = box;
        this.onChange = onChange;
    }

    static Entry entry(IssuedCertificate certificate) {
        return new Entry(Kind.CERTIFICATE, certificate.host(), TableDefinition.hash(certificate.shortName()), "");
    }

    static Entry entry(AcmeAccount account) {
        return new Entry(Kind.ACCOUNT, "", TableDefinition.hash(account.shortName()), "");
    }

    Entry hostEntry(String host) {
        HostRecord record = state.ledger().host(host);
        return new Entry(
                Kind.HOST_RECORD,
                host,
                record.updated().toEpochMilli() + record.failures().hashCode(),
                "");
    }

    Entry ledgerEntry() {
        return new Entry(Kind.LEDGER, "", TableDefinition.hash(ledgerText()), "");
    }

    private String ledgerText() {
        return LEDGER.encoder().apply(state.ledger().part(Map.of()));
    }

    @Override
    public CompletableFuture<TableSnapshot<Entry>> read() {
        List<Entry> entries = new ArrayList<>(List.of(ledgerEntry()));
        state.account().ifPresent(account -> entries.add(entry(account)));
        state.certificates().all().forEach(certificate -> entries.add(entry(certificate)));
        state.ledger().contents().hosts().keySet().forEach(host -> entries.add(hostEntry(host)));
        return CompletableFuture.completedFuture(DEFINITION.snapshot(entries));
    }

    @Override
    public boolean isSharedWith(String peer) {
        return state.members().participants().containsKey(peer);
    }

    @Override
    public Entry export(String peer, Entry entry) {
        PublicKey key = Objects.requireNonNull(state.members().participants().get(peer));
        String host = entry.host();
        String text = switch (entry.kind()) {
            case LEDGER -> ledgerText();
            case ACCOUNT ->
                SealedBox.seal(
                        key, ACCOUNT_CONTEXT, state.account().orElseThrow().json());
            case CERTIFICATE ->
                SealedBox.seal(
                        key,
                        host,
                        state.certificates().certificate(host).orElseThrow().pem());
            case HOST_RECORD ->
                LEDGER.encoder()
                        .apply(new OrderLedger.Part(
                                OrderLedger.AllHosts.NONE,
                                List.of(),
                                List.of(),
                                Map.of(host, state.ledger().host(host))));
        };
        return new Entry(entry.kind(), host, entry.version(), text);
    }

    @Override
    public CompletableFuture<?> merge(Optional<Member> sender, List<Entry> entries) {
        boolean changed = false;
        for (Entry entry : entries) {
            changed |= merge(sender.orElseThrow(), entry);
        }
        if (changed) {
            onChange.run();
        }
        return CompletableFuture.completedFuture(true);
    }

    private boolean merge(Member sender, Entry entry) {
        try {
            return switch (entry.kind()) {
                case LEDGER, HOST_RECORD -> state.merge(LEDGER.decoder().decode(entry.text()));
                case ACCOUNT -> state.add(AcmeAccount.read(box.open(ACCOUNT_CONTEXT, entry.text())));
                case CERTIFICATE -> WantedCertificates.isIssuable(entry.host()) && addCertificate(entry);
            };
        } catch (GeneralSecurityException e) {
            String subject = entry.kind() == Kind.ACCOUNT ? "the account" : "the certificate of " + entry.host();
            log.warn("{} from load balancer {} is not used: {}", subject, sender.name(), e.getMessage());
        } catch (IOException | IllegalArgumentException e) {
            log.warn("load balancer {} sent an invalid record of certificate orders, which is ignored", sender.name());
        }
        return false;
    }

    private boolean addCertificate(Entry entry) throws GeneralSecurityException {
        IssuedCertificate certificate = IssuedCertificate.read(entry.host(), box.open(entry.host(), entry.text()));
        boolean added = state.add(certificate);
        if (added) {
            log.info(
                    "received a certificate for {} from another load balancer; the certificate is valid until {}",
                    entry.host(),
                    certificate.notAfter());
        }
        return added;
    }
}
