package io.scrimplb.membership;

/**
 * The document in which a member announces its applications. The cluster delivers it to every load balancer without
 * interpreting it.
 *
 * @param revision 0 or more. It increases with every change while the member runs, and an older revision never replaces
 *     a newer one
 * @param text the content, whose {@link #size} is at most {@link #MAX_BYTES}
 */
public record MemberDocument(long revision, String text) {
    /** The size limit. It leaves room in a message for the facts that a relaying load balancer adds. */
    public static final int MAX_BYTES = 1_000_000;

    /** The document of a member that has not announced anything yet. */
    public static final MemberDocument NONE = new MemberDocument(0, "");

    public MemberDocument {
        if (revision < 0) {
            throw new IllegalArgumentException("the revision is negative");
        }
        if (size(text) > MAX_BYTES) {
            throw new IllegalArgumentException("the announcement has more than " + MAX_BYTES + " bytes");
        }
    }

    /** Returns the most bytes that the text takes in a message, where it is a JSON string. */
    public static int size(String text) {
        return text.chars().map(MemberDocument::escapedBytes).sum();
    }

    private static int escapedBytes(int c) {
        if (c < ' ' || Character.isSurrogate((char) c)) {
            return 6;
        }
        if (c == '"' || c == '\\') {
            return 2;
        }
        return c < 0x80 ? 1 : 3;
    }

    /** Omits the text, which may contain password hashes. */
    @Override
    public String toString() {
        return "revision " + revision + " with " + text.length() + " characters";
    }
}
