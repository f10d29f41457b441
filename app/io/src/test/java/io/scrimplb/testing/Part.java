package io.scrimplb.testing;

/**
 * The JUnit tags that move a test out of {@code mvn verify}, as in {@code @Tag(Part.TIMING)}. A test without a tag runs
 * in {@code mvn verify}. {@link #SLOW} moves it to {@code .ci/run}, and each other tag to a part of {@code .ci/full}.
 *
 * <p>A tag on a class also applies to its subclasses and nested classes. A test with the tags of two parts runs in both.
 */
public final class Part {
    /**
     * Is as reliable as the tests of {@code mvn verify}, but takes too long for it. {@code .ci/run} runs it after every
     * change, unless it also has another tag.
     */
    public static final String SLOW = "slow";

    /** Runs third-party clients and servers, such as nginx, git, PostgreSQL or Podman. */
    public static final String PROGRAMS = "programs";

    /** Drives Chromium. */
    public static final String BROWSERS = "browsers";

    /** Builds hosts in network namespaces, usually to break the links between them. */
    public static final String NETWORK = "network";

    /** Puts the product under heavy or hostile load, or measures its memory. */
    public static final String FLOODS = "floods";

    /** Depends on how quickly something happens in real time, and therefore needs a quiet machine. */
    public static final String TIMING = "timing";

    /** Runs newly generated sequences of events, for as long as it is told. */
    public static final String PROTECTION = "protection";

    /** Fits no other part, but takes too long to run after every change. */
    public static final String SCENARIOS = "scenarios";

    private Part() {}
}
