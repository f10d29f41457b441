package io.scrimplb.proxy.spec;

/** A filter that decides who may use an application. */
public interface AccessSpec extends FilterSpec {
    /** Returns the filter's short name, such as {@code allow}. */
    String name();

    /** Returns the words that complete "protected by", such as "a password". They must not contain a secret. */
    String summary();

    /** Returns true if the filter refuses everybody but those that it names, and false if it is like a deny list. */
    boolean refusesByDefault();

    @Override
    default Protection protection() {
        return Protection.ACCESS;
    }

    /** Returns true, so that raw TCP cannot bypass the filter. A filter that needs HTTP refuses all such connections. */
    @Override
    default boolean appliesToConnections() {
        return true;
    }
}
