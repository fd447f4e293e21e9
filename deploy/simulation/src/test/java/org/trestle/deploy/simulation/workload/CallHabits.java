package org.trestle.deploy.simulation.workload;

import java.util.List;
import org.trestle.deploy.simulation.runtime.World;

/**
 * What a program of a pool does besides calls that begin with a join and leave nothing behind.
 *
 * @param takesPhoneCalls whether users call it without a join (XEP-0166)
 * @param startsPhoneCalls whether it calls users in that way
 */
public record CallHabits(boolean takesPhoneCalls, boolean startsPhoneCalls, Storage storage) {
    public static final CallHabits ONLY_JOINS = new CallHabits(false, false, Storage.NONE);

    /** Where the program keeps the settings of persistent rooms. */
    public enum Storage {
        NONE,
        LOCAL,

        /** All instances have one database, and cache what they have read from it. */
        SHARED
    }

    public static CallHabits any(World world) {
        return new CallHabits(world.chance(50), world.chance(50), world.any(List.of(Storage.values())));
    }
}
