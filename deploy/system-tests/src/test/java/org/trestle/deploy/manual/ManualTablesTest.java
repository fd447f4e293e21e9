package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.trestle.testing.Repository;

/** Table cells are short enough to scan, on written and on generated pages. */
final class ManualTablesTest {
    private static final int MAX_CELL_WORDS = 50;
    private static final Pattern CELL_BORDER = Pattern.compile("(?<!\\\\)\\|");
    private static final Pattern WORD_BORDER = Pattern.compile("(\\s|<br>)+");

    @Test
    void noCellIsTooLong() throws IOException {
        List<Path> pages = Repository.files().stream()
                .filter(file -> file.toString().endsWith(".md"))
                .toList();
        assertTrue(pages.size() > 20, "the manual was found");
        List<String> found = new ArrayList<>();
        for (Path page : pages) {
            longCells(Files.readString(page)).forEach(cell -> found.add(page + ": " + cell));
        }
        assertEquals(List.of(), found, "write cells above " + MAX_CELL_WORDS + " words as paragraphs or steps");
    }

    @Test
    void longCellsAreFound() {
        String half = "word ".repeat(MAX_CELL_WORDS / 2);
        assertEquals(List.of(), longCells("| " + half + half + "| " + half + "|\n" + half.repeat(3)));
        assertEquals(1, longCells("   | " + half + "a\\|b " + half + "|").size());
        assertEquals(1, longCells("| a<br>" + half + half + "|").size());
    }

    private static List<String> longCells(String markdown) {
        return markdown.lines()
                .filter(line -> line.strip().startsWith("|"))
                .flatMap(CELL_BORDER::splitAsStream)
                .map(String::strip)
                .filter(cell -> WORD_BORDER.splitAsStream(cell).count() > MAX_CELL_WORDS)
                .toList();
    }
}
