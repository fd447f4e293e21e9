package org.trestle.operations.diagnostics.alarms;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.admin.alarm.Alarm;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.feature.support.InMemoryMembers;
import org.trestle.operations.cluster.ClusterCapability;

/** A member that its service manager restarts in vain answers for a moment each time, but stays missing. */
final class ClusterAlarmsTest {
    private final InMemoryMembers members = new InMemoryMembers();
    private final InMemoryMembers.Member observer = members.add();
    private final InMemoryMembers.Member failing = members.add();
    private final ClusterAlarms alarms = new ClusterAlarms(
            observer, new MemberStartCommandCache(observer, "trestle run"), member -> NodeDownReason.STOPPED);

    @BeforeEach
    void publishStartCommand() {
        new MemberStartCommandCache(failing, "trestle run");
    }

    @Test
    void aMemberIsMissingUntilItServes() {
        failing.epochEnded = true;
        failing.up = false;
        assertMissing("it was shut down");
        failing.up = true;
        assertMissing("is running, but does not serve yet");
        failing.epochEnded = false;
        assertEquals(List.of(), missing());
    }

    /** Without a quorum, the log cannot record the end of the member's epoch. */
    @Test
    void aFullDiskIsNamedUntilTheMemberServes() {
        observer.listeners.forEach(
                each -> each.nodeDown(failing.self(), "", 1, NodeDownReason.DISK_FULL, Duration.ZERO));
        for (boolean answers : List.of(false, true, false, true)) {
            failing.up = answers;
            assertMissing("its disk was full");
        }
        observer.listeners.forEach(each -> each.nodeUp(failing.self(), "", 2));
        assertEquals(List.of(), missing());
        failing.up = false;
        assertMissing("it was shut down");
    }

    private void assertMissing(String cause) {
        assertTrue(missing().toString().contains(cause), missing().toString());
    }

    private List<String> missing() {
        return alarms.now().stream()
                .filter(alarm -> alarm.type().equals(ClusterCapability.PEER_MISSING))
                .map(Alarm::description)
                .toList();
    }
}
