package org.trestle.deploy.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.bench.CpuGroups;
import org.trestle.deploy.support.Shell;

/** The benchmarks give their processes the weights of the package's units, and leave nothing behind. */
@Tag("system")
final class CpuGroupsIT {
    @Test
    void aCommandRunsWithTheWeightsOfTheUnitsUntilTheGroupsAreClosed() throws Exception {
        Path service;
        try (CpuGroups groups = new CpuGroups(Path.of("src/package/systemd"))) {
            List<String> command = new ArrayList<>(
                    groups.wrapper(groups.like("trestle.slice", "slice"), groups.like("trestle.service", "node")));
            service = Path.of(command.get(command.size() - 1));
            command.addAll(List.of("sh", "-c", "sleep 600 >/dev/null 2>&1 & echo $!"));
            String pid = Shell.run(command.toArray(String[]::new)).strip();
            assertEquals(List.of(pid), Files.readAllLines(service.resolve("cgroup.procs")));
            assertEquals(10 * weight(service), weight(service.getParent()));
        }
        assertFalse(Files.exists(service.getParent()));
    }

    private static int weight(Path group) throws Exception {
        Path legacy = group.resolve("cpu.shares");
        return Integer.parseInt(Files.readString(Files.exists(legacy) ? legacy : group.resolve("cpu.weight"))
                .strip());
    }
}
