package org.trestle.operations.drain;

import java.time.Duration;
import java.util.List;
import org.trestle.base.error.ErrorCategory;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** The commands that empty a site for maintenance, and that return it to service. They work on any node. */
public final class SiteDrainCommands implements Subsystem {
    private static final String WAIT = "--wait";

    private final SiteDrain drain;

    public SiteDrainCommands(SiteDrain drain) {
        this.drain = drain;
    }

    @Override
    public String name() {
        return "site drain";
    }

    public static List<CommandDefinition<SiteDrainCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.changingValue(
                        SiteDrainCommands::drainedSites,
                        CommandDefinition.transaction(
                                "site drain",
                                "<site> [--wait [TIME]] [--force]",
                                "empties a site for maintenance: moves leadership, clients and calls to the other sites, and drains its edges; "
                                        + "--wait: waits until it is empty",
                                SiteDrainReport.FIELDS,
                                SiteDrainCommands::drain)),
                CommandDefinition.changingValue(
                        SiteDrainCommands::drainedSites,
                        CommandDefinition.change(
                                "site undrain",
                                "<site>",
                                "ends the drain of a site; it accepts clients and calls again",
                                SiteDrainCommands::undrain)));
    }

    private SiteDrainReport drain(ConsoleRequest request) throws ConsoleException {
        String site = request.argument(0);
        Duration timeout = request.has(WAIT) ? DrainCommands.time(request.option(WAIT)) : Duration.ZERO;
        drain.start(site, request.has("--force"));
        long start = System.nanoTime();
        String lastReported = "";
        SiteDrainReport now = drain.report(site);
        while (request.has(WAIT) && !now.isEmpty()) {
            if (System.nanoTime() - start >= timeout.toNanos()) {
                throw new ConsoleException(
                        ErrorCategory.BUSY,
                        "the site " + site + " is not empty after " + timeout.toSeconds() + " s (" + now.summary()
                                + "). The drain continues; \"site drain " + site + "\" shows its progress");
            }
            if (!now.summary().equals(lastReported) && !request.progress(now.summary())) {
                break;
            }
            lastReported = now.summary();
            drain.pause();
            now = drain.report(site);
        }
        return now;
    }

    private List<String> drainedSites() {
        return drain.drainedSites();
    }

    private Confirmation undrain(ConsoleRequest request) throws ConsoleException {
        String site = request.argument(0);
        return drain.end(site)
                ? Confirmation.of(
                        "the drain of the site " + site + " has ended",
                        "clients and calls that have moved stay where they are")
                : Confirmation.of("the site " + site + " is not being drained");
    }

    @Override
    public void start() {
        drain.watch();
    }

    @Override
    public void close() {
        drain.close();
    }
}
