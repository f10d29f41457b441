package io.scrimplb.membership.announce;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.wire.DecodedMessage;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireLimits;
import io.scrimplb.membership.wire.WireMessage;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class ProblemScheduleTest {
    private final ProblemSchedule schedule = new ProblemSchedule();
    private final MemberProblems one = new MemberProblems(
            List.of(new MemberProblems.Entry("code", "docker", "", "", true, Map.of("error", "is broken"))),
            Map.of(41_234, "/srv/www"),
            false);

    /** Returns the seconds at which a message is sent. */
    private LongStream sentInAnHour(long from) {
        return LongStream.range(0, 3_600)
                .filter(second -> schedule.takeDue(from + 1_000 * second).isPresent());
    }

    @Test
    void onlyAChangeIsSentAndRepeatedAFewTimes() {
        schedule.set(MemberProblems.NONE, 0);
        schedule.scheduleResend(0);
        assertThat(sentInAnHour(0)).isEmpty();

        schedule.set(one, 4_000_000);
        assertThat(sentInAnHour(4_000_000)).containsExactly(0L, 2L, 10L, 70L);
        schedule.set(one, 8_000_000);
        assertThat(sentInAnHour(8_000_000)).isEmpty();
    }

    @Test
    void aChangeWaitsForASecondAfterTheLastMessage() {
        schedule.set(one, 0);
        assertThat(schedule.takeDue(0)).isPresent();

        schedule.set(MemberProblems.NONE, 1);

        assertThat(schedule.nextDue()).hasValue(1_000);
    }

    @Test
    void theLargestReportFitsIntoTheMessageOfATokenAndALongerListIsRefused() {
        WireCodec codec = new WireCodec();
        String text = "字".repeat(5_000);
        var message = new WireMessage.OwnProblems(new MemberProblems(
                Collections.nCopies(
                        100,
                        new MemberProblems.Entry(
                                "code", "application", "a".repeat(64), "b".repeat(64), true, Map.of("error", text))),
                IntStream.range(0, 100).boxed().collect(Collectors.toMap(port -> port, port -> "c".repeat(5_000))),
                true));
        byte[] bytes = codec.encode(message);
        String entry = "{\"kind\":\"\",\"name\":\"\",\"endpoint\":\"\",\"message\":\"\"}";
        byte[] tooMany = ("{\"v\":1,\"type\":\"problems\",\"targets\":[],\"problems\":[" + entry
                        + ("," + entry).repeat(MemberProblems.MAX_PROBLEMS) + "]}")
                .getBytes(StandardCharsets.UTF_8);

        assertThat(bytes).hasSizeLessThan(WireLimits.MESSAGE_BYTES);
        assertThat(((DecodedMessage.Understood) codec.decode(bytes, 0, bytes.length)).message())
                .isEqualTo(message);
        assertThat(codec.decode(tooMany, 0, tooMany.length)).isInstanceOf(DecodedMessage.Malformed.class);
    }
}
