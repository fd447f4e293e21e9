package org.trestle.admin.capability;

import java.util.List;
import org.trestle.runtime.shell.ConsoleException;

/** A capability's part of the drain of a site, which ends when nothing remains. It may block. */
@FunctionalInterface
public interface SiteDrainStep {
    /** @param pending the names of the programs that have not begun to drain */
    record Remaining(int edgeClients, int calls, long allocations, List<String> pending) {}

    Remaining remainingIn(String site) throws ConsoleException;
}
