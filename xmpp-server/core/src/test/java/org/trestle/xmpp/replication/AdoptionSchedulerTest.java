package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.server.ManualTimers;

final class AdoptionSchedulerTest {
    private final ManualTimers timers = new ManualTimers();
    private final AdoptionScheduler scheduler = new AdoptionScheduler(timers);
    private final List<Long> adoptionSeconds = new ArrayList<>();

    private void scheduleAbsentClient(boolean isUrgent) {
        scheduler.schedule(
                "absent", isUrgent, () -> adoptionSeconds.add(timers.now().getEpochSecond()));
    }

    @ParameterizedTest
    @CsvSource({
        "no other client resumes,    0,  0, false, 10",
        "few clients resume,        20, 25, false, 10",
        "the storm ends early,     100,  5, false, 10",
        "the storm ends late,      100, 14, false, 15",
        "the storm does not end,   100, 25, false, 20",
        "the session is a service, 100, 25, true,  10"
    })
    @Tag("slow")
    @Tag("selection")
    void onlyAStormPostponesAnAdoption(String condition, int perSecond, int seconds, boolean isUrgent, long expected) {
        scheduleAbsentClient(isUrgent);
        for (int i = 0; i < perSecond * seconds; i++) {
            scheduler.schedule("s" + i, false, () -> {});
        }
        for (int second = 0; second < seconds; second++) {
            for (int i = 0; i < perSecond; i++) {
                scheduler.moved("s" + (second * perSecond + i));
            }
            timers.advance(Duration.ofSeconds(1));
        }
        timers.advance(AdoptionScheduler.MAX_DELAY);
        assertEquals(List.of(expected), adoptionSeconds, condition);
    }

    @Test
    void onlyAStormLimitsEarlyAdoptions() {
        assertTrue(scheduler.tryEarlyAdoption());
        assertTrue(scheduler.tryEarlyAdoption());
        move(AdoptionScheduler.STORM_RESUMPTIONS);

        assertTrue(scheduler.tryEarlyAdoption());
        move(AdoptionScheduler.MOVES_PER_EARLY_ADOPTION - 1);
        assertFalse(scheduler.tryEarlyAdoption());
        move(1);
        assertTrue(scheduler.tryEarlyAdoption());
        assertFalse(scheduler.tryEarlyAdoption());

        timers.advance(Duration.ofSeconds(2));
        assertTrue(scheduler.tryEarlyAdoption());
    }

    private void move(int sessions) {
        for (int i = 0; i < sessions; i++) {
            scheduler.moved("s" + i);
        }
    }

    @Test
    void adoptionsAndMovesBetweenRunningNodesAreNoStorm() {
        for (int i = 0; i < AdoptionScheduler.STORM_RESUMPTIONS; i++) {
            String session = "s" + i;
            scheduler.schedule(session, false, () -> {
                scheduler.moved(session);
                scheduler.moved("other " + session);
            });
        }
        scheduleAbsentClient(false);
        timers.advance(AdoptionScheduler.MAX_DELAY);
        assertEquals(List.of(10L), adoptionSeconds);
    }
}
