package org.trestle.runtime.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Root can write everywhere, so only {@code PackageIT} has a directory that is really protected. */
final class DataDirectoryAccessTest {
    private static final Map<String, String> SERVICE = Map.of("STATE_DIRECTORY", "/var/lib/trestle");

    @TempDir
    Path place;

    @ParameterizedTest
    @CsvSource({"data, data", "volume, volume/data", "data/store, data", "data/uploads, data"})
    void aLinkIsAProblemOnlyWhileItsTargetIsMissing(String link, String data) throws IOException {
        Path disk = place.resolve("disk");
        Files.createDirectories(place.resolve(link).getParent());
        Files.createSymbolicLink(place.resolve(link), disk);

        List<String> problems = DataDirectoryAccess.problems(place.resolve(data), SERVICE);
        assertEquals(1, problems.size());
        assertTrue(problems.get(0).startsWith(place.resolve(link) + " is a link to " + disk), problems::toString);

        Files.createDirectory(disk);
        assertEquals(List.of(), DataDirectoryAccess.problems(place.resolve(data), SERVICE));
    }

    @ParameterizedTest
    @CsvSource({
        "/srv/trestle, /srv/trestle, add ReadWritePaths=-/srv/trestle under",
        "/data, /mnt/disk, add ReadWritePaths=-/mnt/disk under",
        "/data, /home/kim/data, ProtectHome"
    })
    void theRemedyNamesTheRealDirectory(Path directory, Path real, String remedy) throws IOException {
        String problem = DataDirectoryAccess.protection(directory, real, place);
        assertTrue(problem.contains(remedy), problem);
    }

    @Test
    void theUnitIsNotBlamedForItsOwnDirectory() throws IOException {
        Path state = Files.createSymbolicLink(place.resolve("state"), Files.createDirectory(place.resolve("disk")));
        assertNull(DataDirectoryAccess.protection(state, state.toRealPath(), state));
    }
}
