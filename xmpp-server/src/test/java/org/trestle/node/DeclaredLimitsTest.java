package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.Limit;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.RateLimit;
import org.trestle.operations.diagnostics.alarms.ConfiguredLimitAlarms;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.testing.Repository;

/** Every declared limit has a setting that takes effect, and an alarm that names it. */
final class DeclaredLimitsTest {
    @TempDir
    Path directory;

    /** Some classes keep the limits that they see when they are loaded, and other tests need the defaults. */
    @BeforeEach
    @AfterEach
    void useDefaults() throws Exception {
        load("");
        assertFalse(Capabilities.limits().isEmpty());
    }

    private void load(String options) throws Exception {
        NodeOptions.load(Files.writeString(directory.resolve("node.conf"), options), null);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void everyRateFollowsItsOptionAndRaisesAnAlarmThatNamesIt() throws Exception {
        Capabilities.rates().forEach(rate -> assertEquals(rate.defaultLimit(), rate.limit(), rate.id()));
        load(Capabilities.rates().stream()
                .filter(Limit::hasGeneratedOption)
                .map(rate -> rate.setting() + " = 3\n" + rate.setting() + "-refill = 3 h\n")
                .collect(Collectors.joining()));
        for (LimitedRate rate : Capabilities.rates()) {
            ConfiguredLimitAlarms alarms =
                    new ConfiguredLimitAlarms("node1", List.of(rate), any -> 0, new SimpleMeterRegistry(), () -> 0);
            KeyedRateLimiter limiter = new KeyedRateLimiter(rate, () -> 0);
            assertEquals(
                    rate.hasGeneratedOption() ? new RateLimit(3, Duration.ofHours(3)) : rate.defaultLimit(),
                    limiter.limit());
            assertTrue(limiter.tryAcquire("office", limiter.limit().burst()));
            assertEquals(List.of(), alarms.now());
            assertFalse(limiter.tryAcquire("office"));
            assertEquals(
                    rate.raisesAlarm(),
                    alarms.now().stream().anyMatch(alarm -> alarm.remedy().contains(rate.setting())),
                    rate.id());
        }
    }

    @Test
    void everyRateInTheCodeIsDeclared() throws Exception {
        Set<String> constructed = new TreeSet<>();
        Pattern construction = Pattern.compile("new LimitedRate\\(\\s*\"([^\"]+)");
        for (Path file : Repository.javaFiles("src/main")) {
            construction.matcher(Files.readString(file)).results().forEach(id -> constructed.add(id.group(1)));
        }
        assertEquals(
                List.copyOf(constructed),
                Capabilities.rates().stream().map(Limit::id).sorted().toList());
    }

    @Test
    void everyBudgetFollowsItsOptionAndNamesItInItsRemedy() throws Exception {
        List<LimitedResource> budgets = Capabilities.budgets().stream()
                .filter(Limit::hasGeneratedOption)
                .toList();
        load(budgets.stream().map(budget -> budget.setting() + " = 3 MiB\n").collect(Collectors.joining()));
        for (LimitedResource budget : budgets) {
            assertEquals(3 << 20, budget.configuredOr(1), budget.id());
            assertTrue(budget.remedy().contains(budget.setting()), budget.id());
        }
    }

    @Test
    void valuesThatWouldRefuseEverybodyAreRejected() {
        for (String option : List.of(
                "rates.registrations = 0",
                "rates.registrations = 10.000",
                "rates.call-chat-bytes = 0 MiB",
                "rates.registrations-refill = 60",
                "budgets.sessions = 5000",
                "budgets.handshakes = 1")) {
            String message = assertThrows(ConfigurationException.class, () -> load("trestle." + option))
                    .getMessage();
            assertTrue(message.contains("line 1: trestle." + option.split(" ", 2)[0]), message);
        }
    }
}
