package org.trestle.operations.diagnostics.alarms;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.admin.alarm.Alarm;
import org.trestle.server.RecipientBacklog;
import org.trestle.server.RecipientBacklog.Kind;
import org.trestle.xmpp.endpoint.Backlog;

final class BacklogAlarmsTest {
    private final List<RecipientBacklog> local = new ArrayList<>();
    private final List<CompletableFuture<Map<String, RecipientBacklog>>> queries = new ArrayList<>();
    private final BacklogAlarms alarms = new BacklogAlarms(() -> local, () -> {
        queries.add(new CompletableFuture<>());
        return queries.get(queries.size() - 1);
    });

    private static RecipientBacklog backlog(Kind kind, String address, int kibibytes, int ageSeconds) {
        return RecipientBacklog.inQueue(
                kind, address, new Backlog(2, kibibytes * 1024L, Duration.ofSeconds(ageSeconds)));
    }

    private List<String> descriptions() {
        return alarms.now().stream().map(Alarm::description).toList();
    }

    @Test
    void theAlarmOfAServiceHasTheSizeOfAllNodesAndEndsWithTheBacklog() {
        RecipientBacklog own = backlog(Kind.COMPONENT, "sms.a.test", 1, 12);
        local.add(own);
        assertEquals(List.of(), descriptions());
        assertEquals(0, queries.size());

        local.set(0, own.asLasting());
        List<String> ofThisNode =
                List.of("the component sms.a.test has a lasting backlog: 2 stanzas (1 KiB, up to 12 s old)");
        assertEquals(ofThisNode, descriptions());
        assertEquals(ofThisNode, descriptions());
        assertEquals(1, queries.size());

        queries.get(0).complete(Map.of("sms.a.test", backlog(Kind.COMPONENT, "sms.a.test", 500, 40)));
        assertEquals(
                List.of("the component sms.a.test has a lasting backlog: 4 stanzas (501 KiB, up to 40 s old)"),
                descriptions());

        local.clear();
        assertEquals(List.of(), descriptions());
    }

    @Test
    void outsidersRaiseAlarmsOnlyAsTheFewServersWithTheLargestBacklogs() {
        local.add(backlog(Kind.CLIENT, "bob@a.test/phone", 4000, 50).asLasting());
        local.add(backlog(Kind.SERVER, "typo.test", 63, 50).asLasting());
        local.add(backlog(Kind.SERVICE_ACCOUNT, "focus@a.test/focus", 1, 50).asLasting());
        assertEquals(
                List.of("focus@a.test/focus"),
                alarms.now().stream().map(Alarm::about).toList());

        for (int i = 0; i <= BacklogAlarms.MAX_SERVER_ALARMS; i++) {
            local.add(backlog(Kind.SERVER, "s" + i, 64 + i, 50).asLasting());
        }
        assertEquals(
                List.of("focus@a.test/focus", "s5", "s4", "s3", "s2", "s1"),
                alarms.now().stream().map(Alarm::about).toList());
    }
}
