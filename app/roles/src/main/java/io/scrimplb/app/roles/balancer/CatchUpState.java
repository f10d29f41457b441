package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.Question;
import java.util.Arrays;

/** How much of its cluster's {@linkplain FeatureContext.ProtectionTable protection tables} a load balancer has. */
enum CatchUpState {
    /** It has none, and knows of nobody who has. It may turn out to be the founder. */
    NEW("false"),
    /** It has none, but knows that they exist. */
    WAITING("waiting"),
    /** It has tables, but knows that entries may be missing. */
    PARTIAL("partial"),
    /** A newcomer can catch up with it. */
    COMPLETE("true");

    static final Question<String, CatchUpState> QUESTION =
            new Question<>("caught-up", Codec.TEXT, Codec.TEXT.map(state -> state.answer, CatchUpState::of));

    private final String answer;

    CatchUpState(String answer) {
        this.answer = answer;
    }

    private static CatchUpState of(String answer) {
        return Arrays.stream(values())
                .filter(state -> state.answer.equals(answer))
                .findFirst()
                .orElseThrow();
    }

    boolean hasTables() {
        return this == PARTIAL || this == COMPLETE;
    }
}
