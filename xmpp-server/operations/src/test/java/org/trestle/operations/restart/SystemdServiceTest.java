package org.trestle.operations.restart;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SystemdServiceTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            LoadState=loaded                                    | ''
            LoadState=masked                                    | its unit is masked
            NeedDaemonReload=yes                                | its unit has changed on disk
            ReadWritePaths=-/no/such/place / "-/no/such /place" | ''
            ReadWritePaths=/ "/no/such place"                   | ReadWritePaths=/no/such place names a missing path
            EnvironmentFiles=/no/such (ignore_errors=yes)       | ''
            EnvironmentFiles=/no/such (ignore_errors=no)        | EnvironmentFiles=/no/such names a missing path
            """)
    void findsWhatKeepsAUnitFromStarting(String property, String expected) {
        List<String> obstacles = new SystemdService("trestle.service", 7, List.of(property)).obstacles();
        assertEquals(expected, String.join("", obstacles).replaceFirst(";.*", ""));
    }
}
