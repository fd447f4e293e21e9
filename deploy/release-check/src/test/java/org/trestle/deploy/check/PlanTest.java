package org.trestle.deploy.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.check.TestCatalog.Entry;

/** The assignment of tests to stages, and its agreement with what Maven runs. */
final class PlanTest {
    private static final String SOURCE = "void zebra() {} void apple() {} void campaign() {}";
    private static final List<Entry> TESTS = List.of(
            test("MixedTest", "quick"),
            test("MixedTest", "lengthy", "slow"),
            test("UpgradeIT", "apple", "release"),
            test("UpgradeIT", "zebra", "release"),
            test("UpgradeIT", "campaign", "release", "extended"),
            test("OtherIT", "other", "system"));

    @Test
    void everyTestBelongsToItsFirstSelectorOrToTheRest() {
        assertEquals(
                List.of(
                        "ci MixedTest@default quick",
                        "ci UpgradeIT#zebra zebra",
                        "later UpgradeIT#apple apple",
                        "later MixedTest@main lengthy",
                        "rest OtherIT other",
                        "rest UpgradeIT@extended campaign"),
                parts(
                        "# A comment.\n[ci]\n@default\nUpgradeIT#1 # The first.\n[later]\nUpgradeIT#*\nMixedTest\n@slow",
                        SOURCE));
    }

    @Test
    void testsThatShareAFixtureStayTogether() {
        assertEquals(
                "ci UpgradeIT@main apple zebra",
                parts("[ci]\nUpgradeIT#1", "@BeforeAll " + SOURCE).get(0));
    }

    @Test
    void mistakesInThePlanAreReported() {
        assertEquals(List.of("RenamedIT"), new Plan("[ci]\nOtherIT\nRenamedIT", TESTS, test -> "").missingClasses());
        assertThrows(IllegalArgumentException.class, () -> parts("[ci]\nOtherIT#name", ""));
        assertThrows(IllegalArgumentException.class, () -> parts("OtherIT", ""));
    }

    @Test
    void theFirstStageOfTheProjectHasTheTestsOfEveryChange() throws IOException {
        List<Entry> tests = List.of(test("UnitTest", "plain"), test("CallIT", "chosen", "browser", "selection"));
        Plan plan = new Plan(Files.readString(Path.of("../../.ci/release-plan")), tests, test -> "");
        assertEquals(
                List.of("ci", "ci"), plan.parts().stream().map(Plan.Part::stage).toList());
    }

    @Test
    void theJvmsHaveTheOptionsThatMavenUses() throws IOException {
        String poms = Files.readString(Path.of("../../pom.xml")) + Files.readString(Path.of("../system-tests/pom.xml"));
        for (String expected : List.of(
                "<trestle.opens>" + JobFactory.OPENS + "<",
                "} ${trestle.opens} " + JobFactory.SHORT_LIVED + " " + JobFactory.QUICK_LOADING + " " + JobFactory.IPV4
                        + "</argLine>",
                "<argLine>${trestle.opens} " + JobFactory.SHORT_LIVED + " " + JobFactory.IPV6 + "<",
                "<argLine>${trestle.opens} " + JobFactory.SHORT_LIVED + " " + JobFactory.FUZZ + "<",
                "<argLine>" + JobFactory.SHORT_LIVED + " " + JobFactory.IPV4 + "<")) {
            assertTrue(poms.contains(expected), () -> "update JobFactory, because no POM has " + expected);
        }
    }

    private static List<String> parts(String plan, String source) {
        return new Plan(plan, TESTS, test -> source)
                .parts().stream()
                        .map(part -> part.stage() + " " + part.tests().get(0).simpleClassName() + part.suffix() + " "
                                + part.tests().stream().map(Entry::method).collect(Collectors.joining(" ")))
                        .toList();
    }

    private static Entry test(String className, String method, String... tags) {
        return new Entry("module", "example." + className, method, className + method, Set.of(tags));
    }
}
