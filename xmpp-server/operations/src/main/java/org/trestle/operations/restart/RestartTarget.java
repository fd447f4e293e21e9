package org.trestle.operations.restart;

import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.shell.ConsoleException;

/** A node as {@link NodeRestart} sees it. It may be of the previous release until it has restarted. All methods block. */
interface RestartTarget {

    /** Runs a console command, and returns its JSON result. Throws if the command fails, or if no node answers. */
    Map<String, @Nullable Object> query(String command) throws ConsoleException;

    /** Like {@link #query}, but shows the command's progress to the operator. */
    void execute(String command) throws ConsoleException;

    /** Asks the service manager to restart the node. It may return before the node has stopped. */
    void restart() throws ConsoleException;

    /** Returns whether the process that ran at first has closed its console. */
    boolean hasStopped();

    void pause(Duration time) throws ConsoleException;
}
