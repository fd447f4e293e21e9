package org.trestle.operations.syslog;

import java.time.Instant;
import org.trestle.runtime.logs.LogBuffer;
import org.trestle.runtime.logs.LogLine;

/** Provides a log with three lines. */
public final class FakeLog {
    private FakeLog() {}

    public static Syslog create() {
        LogBuffer buffer = new LogBuffer();
        Syslog syslog = new Syslog("xmpp1", buffer);
        Instant at = Instant.parse("2026-11-21T15:30:00Z");
        buffer.add(new LogLine(at, "info", "Readiness", "READY node=xmpp1"));
        buffer.add(new LogLine(at.plusSeconds(1), "warn", "Liveness", "node=2f00000000000002 is lost: it has stopped"));
        buffer.add(new LogLine(at.plusSeconds(2), "info", "Liveness", "serving: this node has a quorum"));
        return syslog;
    }
}
