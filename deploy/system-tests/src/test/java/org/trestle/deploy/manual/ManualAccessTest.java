package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.trestle.testing.Repository;

/** Each row of the manual's list of what grants access must name tests that exist. */
final class ManualAccessTest {
    private static final Pattern TEST = Pattern.compile("`(\\w+(?:Test|IT))`");

    @Test
    void everySourceOfAccessHasItsTests() throws IOException {
        List<String> files = Repository.files().stream()
                .map(file -> String.valueOf(file.getFileName()))
                .toList();
        String page = Files.readString(Repository.file("docs/explanation/security.md"));
        List<String> rows = page.split("## What grants access\n\n", -1)[1]
                .lines()
                .takeWhile(line -> line.startsWith("|"))
                .skip(2)
                .toList();

        assertFalse(rows.isEmpty());
        for (String row : rows) {
            List<String> tests =
                    TEST.matcher(row).results().map(test -> test.group(1)).toList();
            assertFalse(tests.isEmpty(), row);
            tests.forEach(test -> assertTrue(files.contains(test + ".java"), test));
        }
    }
}
