package io.scrimplb.app.platform.admin;

import java.util.Locale;

/**
 * What a request has changed, for the event log. A resource adds it to its reply with {@link Reply#withChange}. Viewers
 * read the event log, so no part may contain a secret.
 *
 * <p>The event reads as the subject, the action, the author and the detail, for example "blog changed in the console:
 * removed the password".
 *
 * @param subject what was changed, as it begins a sentence; empty for the machine that has answered the request
 * @param isOfApplication whether {@code subject} is the name of an application
 * @param action one or two words in lower case, such as {@code removed} or {@code rolled back}
 * @param detail further information, or empty
 * @param revision the ID with which the change can be undone, or empty. Only one event is recorded for each ID
 */
public record Change(
        Kind kind, String subject, boolean isOfApplication, String action, String detail, String revision) {
    /** A full event log drops events of its most common kind, so frequent changes must not share a kind with rare ones. */
    public enum Kind {
        CONFIGURATION,
        CERTIFICATE,
        /** Tokens, invitations and the cluster secret. */
        CREDENTIAL,
        BAN,
        /** Deploys, roll-outs, drains and announcements. */
        DEPLOYMENT;

        /** Returns the kind of the event, such as {@code configuration-changed}. */
        public String eventKind() {
            return name().toLowerCase(Locale.ROOT) + "-changed";
        }
    }

    /** Receives the changes that the admin API has made. It must be thread-safe and must not block. */
    @FunctionalInterface
    public interface Sink {
        /** @param author the result of {@link Caller#author} */
        void record(Change change, String author);
    }

    public static Change of(Kind kind, String subject, String action) {
        return new Change(kind, subject, false, action, "", "");
    }

    public static Change ofApplication(Kind kind, String name, String action) {
        return new Change(kind, name, true, action, "", "");
    }

    /** Creates a change to the machine that has answered the request. */
    public static Change ofThisMachine(Kind kind, String action) {
        return of(kind, "", action);
    }

    public Change withDetail(String text) {
        return new Change(kind, subject, isOfApplication, action, text, revision);
    }

    public Change withRevision(String id) {
        return new Change(kind, subject, isOfApplication, action, detail, id);
    }

    /** Returns the text that follows the subject. */
    public String message(String author) {
        return action + " " + attribution(author) + (detail.isEmpty() ? "" : ": " + detail);
    }

    /** Returns the author of a command that ran on the given machine. */
    public static String commandOn(String machine) {
        return "a command on " + machine;
    }

    /**
     * Words who made a change, such as "in the console" or "by anna".
     *
     * @param author the result of {@link Caller#author}, or the author of a document's revision
     */
    public static String attribution(String author) {
        return switch (author) {
            case ApiToken.LOCAL -> "by " + commandOn("the load balancer");
            case ApiToken.CONSOLE -> "in the console";
            default -> "by " + author;
        };
    }
}
