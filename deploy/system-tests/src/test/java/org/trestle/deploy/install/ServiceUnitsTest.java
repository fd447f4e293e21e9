package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every service of the package has its share of the machine. {@link BusyNeighborIT} shows the effect of the CPU weights. */
final class ServiceUnitsTest {
    static List<Path> services() throws IOException {
        try (Stream<Path> units = Files.list(Path.of("src/package/systemd"))) {
            return units.filter(unit -> unit.toString().endsWith(".service")).toList();
        }
    }

    /** systemd runs none of a unit's commands, not even its stop command, while a path without a "-" is missing. */
    @Test
    void noUnitOrPageMakesAnOptionalPathAConditionForStarting() throws IOException {
        Pattern mandatory = Pattern.compile("(ReadWritePaths|ReadOnlyPaths|InaccessiblePaths|BindPaths)=/");
        List<Path> files = new ArrayList<>(services());
        try (Stream<Path> pages = Files.list(Path.of("../docs/how-to"))) {
            pages.forEach(files::add);
        }
        for (Path file : files) {
            assertFalse(mandatory.matcher(Files.readString(file)).find(), file::toString);
        }
    }

    @ParameterizedTest
    @MethodSource("services")
    void aServiceIsProtectedFromItsNeighborsAndThePreparationYields(Path unit) throws IOException {
        String text = Files.readString(unit);
        List<String> settings = unit.endsWith("trestle-prepare.service")
                ? List.of("Slice=-.slice", "CPUWeight=1\n", "CPUSchedulingPolicy=idle", "OOMScoreAdjust=1000")
                : List.of("Slice=trestle.slice", "CPUWeight=", "MemoryLow=", "OOMScoreAdjust=-", "Nice=-");
        for (String setting : settings) {
            assertTrue(text.contains("\n" + setting), () -> unit + " lacks " + setting);
        }
    }
}
