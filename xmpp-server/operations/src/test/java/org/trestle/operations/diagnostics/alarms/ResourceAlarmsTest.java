package org.trestle.operations.diagnostics.alarms;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.trestle.admin.alarm.Alarm;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.base.time.SystemTimers;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.store.replica.StoreLimits;
import org.trestle.store.replica.WriteQuotas;
import org.trestle.xmpp.endpoint.admission.OverloadReporter;

final class ResourceAlarmsTest {
    private static final long MIB = 1 << 20;

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final AtomicLong nanos = new AtomicLong();
    private final ResourceBudget budget = new ResourceBudget(StateBudgets.STATE, 100 * MIB, registry);
    private final ResourceBudgetAlarms budgets =
            new ResourceBudgetAlarms("node1", () -> List.of(StateBudgets.STATE), registry, nanos::get);
    private final BackgroundTaskAlarms tasks = new BackgroundTaskAlarms("node1", registry);

    @Test
    void aBudgetHasAnAlarmWhileItIsNearlyFull() {
        budget.acquire(80 * MIB - 1);
        assertEquals(List.of(), budgets.now());
        budget.acquire(1);
        assertEquals(
                List.of("node1: the budget for the replicated state is nearly full (state: 80 MiB of 100 MiB in use)"),
                budgets.now().stream().map(Alarm::description).toList());
        budget.release(1);
        assertEquals(List.of(), budgets.now());
    }

    @Test
    void anOverloadHasAnAlarmWhileItIsReported() {
        OverloadAlarms overload = new OverloadAlarms("node1", registry);
        assertEquals(List.of(), overload.now());
        AtomicLong reported = new AtomicLong(1);
        registry.gauge(OverloadReporter.OVERLOADED_METER, reported);
        assertEquals("overloaded", overload.now().get(0).type());
        reported.set(0);
        assertEquals(List.of(), overload.now());
    }

    @Test
    void aRefusalRaisesTheAlarmForOneMinute() {
        assertFalse(budget.tryAcquire(51 * MIB, Priority.UNAUTHENTICATED));
        assertTrue(budgets.now().get(0).description().contains("has refused requests"));
        nanos.addAndGet(Duration.ofSeconds(59).toNanos());
        assertEquals(1, budgets.now().size());
        nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        assertEquals(List.of(), budgets.now());
        budget.recordRefusal();
        assertEquals(1, budgets.now().size());
    }

    @Test
    void aTaskHasAnAlarmFromAFailureUntilTheNextSuccess() {
        BackgroundTaskHealth cleanup = new BackgroundTaskHealth("cleanup", registry);
        assertEquals(List.of(), tasks.now());
        cleanup.watch(CompletableFuture.failedFuture(new IOException("the disk is full")));
        assertEquals(
                List.of("node1/cleanup"), tasks.now().stream().map(Alarm::about).toList());
        cleanup.watch(CompletableFuture.completedFuture(null));
        assertEquals(List.of(), tasks.now());
    }

    @Test
    void aTimerTaskThatThrowsRaisesAnAlarm() {
        EmbeddedChannel channel = new EmbeddedChannel();
        new SystemTimers(channel.eventLoop(), new BackgroundTaskHealth("timers", registry)::failed)
                .on(channel.eventLoop())
                .after(Duration.ZERO, () -> {
                    throw new IllegalStateException("deliberate failure");
                });
        channel.runPendingTasks();
        assertEquals(
                List.of("node1/timers"), tasks.now().stream().map(Alarm::about).toList());
    }

    @Test
    void raisingAQuotaEndsItsAlarm() {
        for (LimitedRate rate : List.of(WriteQuotas.ARCHIVED_BYTES, WriteQuotas.REPLACED_ITEM_BYTES)) {
            StoreLimits[] stored = {StoreLimits.DEFAULT};
            ConfiguredLimitAlarms limits = new ConfiguredLimitAlarms(
                    "node1", List.of(rate), each -> WriteQuotas.dailyBytes(each, stored[0]), registry, nanos::get);
            rate.recordRefusal();
            assertEquals(1, limits.now().size());
            stored[0] = new StoreLimits(0, 4L << 30, 64L << 20, 0, 256L << 20);
            assertEquals(List.of(), limits.now());
            rate.recordRefusal();
            assertEquals(1, limits.now().size());
        }
    }

    @Test
    void aLimitThatRefusesClientsIsNamedForFiveMinutes() {
        ConfiguredLimitAlarms limits = new ConfiguredLimitAlarms("node1", List.of(), any -> 0, registry, nanos::get);
        registry.counter("turn.sockets", "event", "accepted").increment();
        assertEquals(List.of(), limits.now());
        registry.counter("turn.sockets", "event", "refused-per-address").increment();
        assertEquals(
                List.of("node1/trestle.turn.limits.connections-per-address"),
                limits.now().stream().map(Alarm::about).toList());
        nanos.addAndGet(Duration.ofMinutes(5).toNanos());
        assertEquals(List.of(), limits.now());
    }
}
