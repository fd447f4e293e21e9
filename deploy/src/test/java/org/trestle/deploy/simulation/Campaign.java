package org.trestle.deploy.simulation;

import java.util.Locale;
import org.trestle.deploy.simulation.loader.Defect;

/** Runs many seeds of the simulation, or prints the trace of one. */
public final class Campaign {
    private static final int PROGRESS_SEEDS = 1_000;

    private Campaign() {}

    public static void main(String[] arguments) throws ReflectiveOperationException {
        boolean isTrace = arguments.length > 0 && arguments[0].equals("trace");
        if (arguments.length < 2 || arguments.length > 3) {
            System.err.println(
                    "usage: deploy/simulate FIRST-SEED COUNT [DEFECT] | deploy/simulate trace SEED [DEFECT]");
            System.exit(2);
        }
        String defect = arguments.length == 3 ? Defect.valueOf(arguments[2]).name() : "";
        long first = Long.parseLong(arguments[isTrace ? 1 : 0]);
        long count = isTrace ? 1 : Long.parseLong(arguments[1]);
        Simulator simulator = Simulator.load();
        long failed = 0;
        long events = 0;
        for (long done = 1; done <= count; done++) {
            Simulator.Outcome outcome = simulator.run(first + done - 1, defect, isTrace ? System.out::println : null);
            events += outcome.events();
            if (!outcome.problems().isEmpty()) {
                failed++;
                System.out.println("seed " + outcome.seed() + " " + outcome.faults() + " FAILS: "
                        + outcome.problems().get(0));
            }
            if (done % PROGRESS_SEEDS == 0 || done == count) {
                System.out.printf(
                        Locale.ROOT,
                        "seeds %d to %d: %d failed, %d events checked%n",
                        first,
                        outcome.seed(),
                        failed,
                        events);
            }
        }
        System.exit(failed == 0 ? 0 : 1);
    }
}
