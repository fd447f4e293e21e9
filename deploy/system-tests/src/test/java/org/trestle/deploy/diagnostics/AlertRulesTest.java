package org.trestle.deploy.diagnostics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;

/** Tests the Prometheus alerting rules of the distribution. */
@Tag("system")
@Tag("selection")
public final class AlertRulesTest {
    public static final Path RULES = Path.of("src/dist/conf/examples/prometheus-alerts.yml");
    private static final Path TESTS = Path.of("system-tests/src/test/prometheus/alerts-test.yml");

    @Test
    void theRulesPassTheirTests() throws Exception {
        Programs.need("promtool");
        Shell.Result result = Shell.tryRun("promtool", "test", "rules", TESTS.toString());
        assertEquals(0, result.exit(), result.text());
    }

    @Test
    void everyAlertFiresInSomeTest() throws Exception {
        String tests = Files.readString(TESTS);
        List<String> alerts = Pattern.compile("- alert: (\\w+)")
                .matcher(Files.readString(RULES))
                .results()
                .map(alert -> alert.group(1))
                .toList();
        assertTrue(alerts.contains("TrestleDown"), alerts::toString);
        alerts.forEach(alert -> assertTrue(tests.contains("alertname=\"" + alert + "\""), alert));
    }
}
