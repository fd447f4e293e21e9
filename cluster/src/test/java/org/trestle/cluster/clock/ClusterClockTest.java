package org.trestle.cluster.clock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.time.SimTimers;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRpc;

/** Members with wrong wall clocks, on simulated time. */
final class ClusterClockTest {
    private static final Duration YEAR = Duration.ofDays(365);
    private static final Duration WEEKEND = Duration.ofDays(2);
    private static final Duration A_WHILE = Duration.ofMinutes(2);

    private final SimTimers truth = new SimTimers();
    private final List<Member> members = new ArrayList<>();
    private Duration skipped = Duration.ZERO;

    private final class Member implements Timers, NodeRpc {
        final NodeId id = new NodeId("000000000000000" + members.size());
        Duration error = Duration.ZERO;
        Duration suspended = Duration.ZERO;

        @Nullable
        SavedTime saved;

        @Nullable
        Function<byte[], CompletionStage<byte[]>> handler;

        ClusterClock clock;
        ClockSynchronizer time;

        void start() {
            clock = new ClusterClock(this, saved);
            Cluster cluster = (Cluster) Proxy.newProxyInstance(
                    Cluster.class.getClassLoader(),
                    new Class<?>[] {Cluster.class},
                    (proxy, method, arguments) -> switch (method.getName()) {
                        case "self" -> id;
                        case "rpc" -> this;
                        default -> null;
                    });
            time = new ClockSynchronizer(
                    clock, cluster, () -> members.stream().map(each -> each.id).toList(), () -> saved = clock.saved());
            time.start();
        }

        void stop() {
            time.close();
            handler = null;
        }

        @Override
        public long nanos() {
            return truth.nanos() + skipped.toNanos() - suspended.toNanos();
        }

        @Override
        public Instant now() {
            return trueTime().plus(error);
        }

        @Override
        public Timer after(Duration delay, Runnable task) {
            return truth.after(delay, task);
        }

        @Override
        public CompletionStage<byte[]> call(NodeId node, String subject, byte[] request) {
            Member other = members.stream()
                    .filter(each -> each.id.equals(node))
                    .findFirst()
                    .orElseThrow();
            return other.handler == null
                    ? CompletableFuture.failedFuture(new ClusterUnavailableException("down"))
                    : other.handler.apply(request);
        }

        @Override
        public void register(String subject, Function<byte[], CompletionStage<byte[]>> answer) {
            handler = answer;
        }
    }

    private Instant trueTime() {
        return truth.now().plus(skipped);
    }

    /** Lets a long time pass, of which only the beginning and the end are simulated in detail. */
    private void pass(Duration time) {
        Duration ends = time.isZero() ? time : A_WHILE;
        truth.advance(ends);
        skipped = skipped.plus(time.minus(ends).minus(ends));
        truth.advance(ends);
    }

    private void start(int size) {
        while (members.size() < size) {
            members.add(new Member());
        }
        members.forEach(Member::start);
        truth.advance(A_WHILE);
    }

    private void setAllClocks(Duration error) {
        members.forEach(member -> member.error = error);
    }

    private void restartAll(Duration downtime, Duration error) {
        members.forEach(Member::stop);
        pass(downtime);
        setAllClocks(error);
        start(members.size());
    }

    /** Checks by how much the time and the confirmed time of all running members are ahead of the truth. */
    private void assertTimes(Duration time, Duration confirmed, boolean alarm) {
        for (Member member : members) {
            if (member.handler != null) {
                assertEquals(time.toSeconds(), secondsAhead(member.clock.now()), "time of " + member.id);
                assertEquals(time.toSeconds(), secondsAhead(member.clock.recordTime()), "records of " + member.id);
                assertEquals(
                        confirmed.toSeconds(), secondsAhead(member.clock.confirmedNow()), "deletions of " + member.id);
                assertEquals(alarm, member.time.status().needsAttention(), "alarm of " + member.id);
            }
        }
    }

    private void assertRight(boolean alarm) {
        assertTimes(Duration.ZERO, Duration.ZERO, alarm);
    }

    private long secondsAhead(Instant time) {
        return Math.round(Duration.between(trueTime(), time).toMillis() / 1000.0);
    }

    private void confirm() {
        members.get(0).time.confirm().toCompletableFuture().join();
    }

    @ParameterizedTest
    @ValueSource(longs = {-20_000 * 1440, -60, -1, 1, 60, 3 * 1440, 365 * 1440})
    void oneWrongClockIsIgnoredWhileItRunsAfterARestartAndWithoutAThirdMember(long minutes) {
        start(3);
        Member wrong = members.get(2);
        wrong.error = Duration.ofMinutes(minutes);
        assertRight(false);
        truth.advance(A_WHILE);
        assertRight(false);
        assertEquals(wrong.error, members.get(0).time.status().offsets().get(wrong.id));

        members.get(1).stop();
        wrong.stop();
        wrong.start();
        assertRight(false);
        truth.advance(A_WHILE);
        assertRight(false);
    }

    @ParameterizedTest
    @ValueSource(longs = {-365, 3, 365})
    void oneWrongClockIsIgnoredWhenTwoOfThreeMembersStart(long days) {
        start(3);
        members.forEach(Member::stop);
        pass(Duration.ofHours(1));
        members.get(0).error = Duration.ofDays(days);
        members.get(0).start();
        assertFalse(members.get(0).clock.recordTime().isAfter(trueTime()));
        members.get(1).start();
        pass(Duration.ofHours(2));
        assertRight(false);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aSmallCorrectionOfAllClocksIsFollowed(int size) {
        start(size);
        for (Duration error : List.of(Duration.ofMinutes(2), Duration.ofMinutes(-2))) {
            setAllClocks(error);
            truth.advance(ClockSynchronizer.INTERVAL.multipliedBy(2));
            assertTimes(error, error, false);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {-365, -1, 365})
    void anImplausibleJumpOfAllClocksWaitsForTheOperator(long days) {
        start(3);
        setAllClocks(Duration.ofDays(days));
        pass(Duration.ofHours(25));
        assertRight(true);

        members.get(2).stop();
        confirm();
        assertTimes(Duration.ofDays(days), Duration.ofDays(days), false);
        members.get(2).start();
        assertTimes(Duration.ofDays(days), Duration.ofDays(days), false);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aPlausibleJumpIsFollowedAfterAMinuteAndConfirmedAfterADay(int size) {
        start(size);
        setAllClocks(WEEKEND);
        truth.advance(Duration.ofSeconds(50));
        assertRight(true);
        pass(Duration.ofHours(23));
        assertTimes(WEEKEND, Duration.ZERO, true);
        pass(Duration.ofHours(2));
        assertTimes(WEEKEND, WEEKEND, false);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aRestartConfirmsNoJump(int size) {
        start(size);
        restartAll(Duration.ZERO, YEAR);
        pass(Duration.ofHours(25));
        restartAll(Duration.ZERO, YEAR);
        assertTimes(YEAR, Duration.ZERO, true);

        restartAll(Duration.ZERO, Duration.ZERO);
        assertRight(false);
        assertTrue(members.get(0)
                .clock
                .highestTime()
                .isAfter(trueTime().plus(YEAR).minus(A_WHILE).minusSeconds(1)));
    }

    @Test
    void aNodeThatStartsWithAnEarlierClockContinuesFromItsSavedTime() {
        start(1);
        restartAll(Duration.ZERO, YEAR.negated());
        assertRight(true);
        assertEquals(0, secondsAhead(members.get(0).clock.highestTime()));
    }

    @Test
    void anOrdinaryDowntimeNeedsNoOperator() {
        start(3);
        restartAll(WEEKEND, Duration.ZERO);
        assertTimes(Duration.ZERO, WEEKEND.negated(), false);
        pass(ClusterClock.MAX_CONFIRMATION_DELAY);
        assertRight(false);
    }

    @Test
    void aMemberWhoseMachineWasSuspendedCatchesUpAtOnce() {
        start(3);
        members.get(0).suspended = YEAR;
        truth.advance(ClockSynchronizer.INTERVAL.multipliedBy(3));
        assertRight(false);
    }

    @Test
    void aJoiningNodeGivesUpItsOwnTime() {
        start(3);
        Member joining = new Member();
        joining.error = YEAR;
        joining.saved = new SavedTime(trueTime().plus(YEAR), trueTime().plus(YEAR), 5);
        joining.start();
        joining.time.reset();
        members.add(joining);
        truth.advance(A_WHILE);
        assertRight(false);
    }

    @Test
    void theTimeCannotBeConfirmedWithoutAMajorityThatAgrees() {
        start(3);
        members.get(2).stop();
        members.get(1).error = YEAR;
        assertTrue(members.get(0).time.confirm().toCompletableFuture().isCompletedExceptionally());
        members.get(1).stop();
        assertTrue(members.get(0).time.confirm().toCompletableFuture().isCompletedExceptionally());
        assertRight(false);
    }

    @Test
    void theFileKeepsTheTimeAndADamagedOneIsIgnored(@TempDir Path data) throws IOException {
        start(1);
        new ClockFile(data, members.get(0).clock, Runnable::run).save();
        assertEquals(new SavedTime(trueTime(), trueTime(), 0), ClockFile.read(data));
        Files.writeString(data.resolve("time"), "2026-");
        assertNull(ClockFile.read(data));
    }
}
