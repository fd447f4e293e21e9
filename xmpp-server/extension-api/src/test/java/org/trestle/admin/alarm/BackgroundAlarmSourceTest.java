package org.trestle.admin.alarm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

final class BackgroundAlarmSourceTest {
    private static final List<Alarm> RAISED = List.of(new Alarm("secretUnusable", "", "error", "", ""));

    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private Supplier<List<Alarm>> check = List::of;
    private long nanos;
    private final BackgroundAlarmSource source =
            new BackgroundAlarmSource(RAISED, () -> check.get(), Duration.ofSeconds(30), tasks::add, () -> nanos);

    private List<Alarm> after(int seconds) {
        nanos += Duration.ofSeconds(seconds).toNanos();
        return source.now();
    }

    @Test
    void aBlockedCheckKeepsTheLastResultAndIsNotStartedAgain() {
        assertEquals(RAISED, after(5));
        assertEquals(RAISED, after(60));
        assertEquals(1, tasks.size());
        tasks.remove().run();
        assertEquals(List.of(), after(0));
        tasks.remove().run();
        after(29);
        assertEquals(0, tasks.size());
    }

    @Test
    void aFailedCheckIsReportedAndRepeated() {
        check = () -> {
            throw new IllegalStateException();
        };
        after(5);
        tasks.remove().run();
        assertThrows(CompletionException.class, () -> after(5));
        check = List::of;
        tasks.remove().run();
        assertEquals(List.of(), after(0));
    }
}
