package org.trestle.deploy.bench.turn;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the coturn installations to measure. An executable that is reachable under several paths is measured once.
 * Different executables are all measured, even if they have the same version.
 */
final class CoturnFinder {
    private CoturnFinder() {}

    /**
     * Returns the servers to measure, in order.
     *
     * @param usual the executables that are measured by default; those that do not run are skipped
     * @param named explicitly requested executables; one that is not coturn causes an {@link IllegalArgumentException}
     */
    static List<CoturnServer> of(List<Path> usual, List<Path> named, Path scratch) throws IOException {
        Set<Path> programs = new LinkedHashSet<>();
        for (Path program : usual) {
            if (!CoturnServer.release(program).isEmpty()) {
                programs.add(program.toRealPath());
            }
        }
        for (Path program : named) {
            if (!Files.isExecutable(program) || CoturnServer.release(program).isEmpty()) {
                throw new IllegalArgumentException(
                        program + " is not coturn: \"" + program + " --version\" did not print a version");
            }
            programs.add(program.toRealPath());
        }
        List<CoturnServer> all = new ArrayList<>();
        Set<String> names = new LinkedHashSet<>();
        for (Path program : programs) {
            String name = "coturn " + CoturnServer.release(program);
            String other = name;
            for (int i = 2; !names.add(other); i++) {
                other = name + " (" + i + ")";
            }
            all.add(new CoturnServer(program, other, scratch.resolve("coturn-" + all.size())));
        }
        return all;
    }
}
