package org.trestle.feature.reachability;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.shell.ConsoleException;

/** What the participants of calls outside the firewall have reported about their media. */
public interface ParticipantEvidence {
    /** Describes the latest participant who has received media through a port of a relay, or returns null. */
    @Nullable
    String mediaThrough(String host, int port, boolean udp);

    List<DiagnosticFinding> findings(LatestExternalCheckResults tests);

    /** A query to all nodes that is in progress. */
    @FunctionalInterface
    interface Query {
        /** Blocks until the nodes have answered. */
        ParticipantEvidence await() throws ConsoleException;
    }
}
