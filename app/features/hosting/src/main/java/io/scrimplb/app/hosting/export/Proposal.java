package io.scrimplb.app.hosting.export;

import io.scrimplb.app.hosting.edit.FileEdit;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.io.Sha256;
import io.scrimplb.io.UntrustedText;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Collects what applying a file would write, and what the operator is told about that. Not thread-safe. */
final class Proposal {
    /**
     * A change that is saved outside the files and documents. The functions take the name of the author.
     *
     * @param entries the names of the entries that change
     */
    record TableEdit(
            String name,
            List<String> entries,
            Function<String, CompletableFuture<Replication>> save,
            Function<String, CompletableFuture<Replication>> takeBack) {}

    final List<FileEdit> files = new ArrayList<>();
    final List<DocumentEdit> documents = new ArrayList<>();
    final List<TableEdit> tables = new ArrayList<>();

    /** The definitions in the files and documents that change. */
    final List<Application> formerDefinitions = new ArrayList<>();

    final List<Application> newDefinitions = new ArrayList<>();

    /** Whether the caller is connected through the Unix socket. */
    final boolean isAtSocket;

    private final List<String> difference = new ArrayList<>();
    private final List<String> risks = new ArrayList<>();
    private String hashOfChanges = "";

    Proposal(boolean isAtSocket) {
        this.isAtSocket = isAtSocket;
    }

    /**
     * Records that an entry is added, changed or removed. A removal is a risk, because the file may just be out of date.
     *
     * @param entry its section and name, such as {@code applications/blog}
     * @param details the lines to show below the name
     */
    void addChange(String entry, Optional<?> before, Optional<?> after, List<String> details) {
        String shown = UntrustedText.printable(entry);
        difference.add((before.isEmpty() ? "add " : after.isEmpty() ? "remove " : "change ") + shown);
        details.forEach(line -> difference.add("    " + line));
        if (after.isEmpty()) {
            risks.add(shown + " is removed, because the file lacks it");
        }
        hashOfChanges = Sha256.hex(String.join("\0", hashOfChanges, entry, before.toString(), after.toString()));
    }

    /** A new entry removes nothing. Consent would let its key {@code public} end a guard that the file restores. */
    static Consent consentFor(boolean exists) {
        return exists ? Consent.REMOVED : Consent.NONE;
    }

    /** Records something that happens only if the operator agrees. */
    void addRisk(String sentence) {
        risks.add(sentence);
    }

    List<String> difference() {
        return List.copyOf(difference);
    }

    List<String> risks() {
        return List.copyOf(risks);
    }

    /** Returns a value that is equal for two proposals only if they make the same changes, with the same risks. */
    String revision() {
        return Sha256.hex(hashOfChanges + risks);
    }
}
