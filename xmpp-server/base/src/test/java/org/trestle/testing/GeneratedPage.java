package org.trestle.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Builds a Markdown page of {@code docs/reference} and compares it with the committed file. */
public final class GeneratedPage {
    private static final Pattern MARKUP = Pattern.compile("`[^`]*`|<br>|\\*\\*|[<*]");
    private static final String END = "\n<!-- End of the generated text. -->\n";

    private final Path file;
    private final StringBuilder text = new StringBuilder();
    private boolean inTable;

    public GeneratedPage(String name, String title, String introduction) {
        this(Repository.file("docs/reference/" + name), title, introduction);
    }

    public GeneratedPage(Path file, String title, String introduction) {
        this.file = file;
        text.append("<!-- Generated from the code. See CONTRIBUTING.md before you edit this page. -->\n\n# ")
                .append(title)
                .append("\n\n")
                .append(introduction);
    }

    public GeneratedPage section(String title) {
        text.append("\n## ").append(title).append('\n');
        inTable = false;
        return this;
    }

    /** Adds Markdown text, which must end with a newline. A row that follows starts a new table. */
    public GeneratedPage text(String markdown) {
        text.append('\n').append(markdown);
        inTable = false;
        return this;
    }

    /** Adds a paragraph or a list item, whose text is escaped like that of a cell. */
    public void paragraph(String content) {
        text(escape(content) + "\n");
    }

    /** Adds a table row. The first row of a section is the table's heading. */
    public void row(String... cells) {
        text.append(inTable ? "|" : "\n|");
        for (String cell : cells) {
            text.append(' ').append(escape(cell).replace("|", "\\|")).append(" |");
        }
        text.append(inTable ? "\n" : "\n|" + "---|".repeat(cells.length) + "\n");
        inTable = true;
    }

    /** Ends the generated text, and appends the written text that follows it in the committed file. */
    public GeneratedPage keepWrittenText() throws IOException {
        String committed = Files.readString(file);
        assertTrue(committed.contains(END), file + " lacks the line " + END.strip());
        text.append(committed.substring(committed.indexOf(END)));
        return this;
    }

    /** Adds rows in the alphabetical order of their cells, ignoring code marks, so that a row keeps its place when its declaration moves. */
    public void sortedRows(List<String[]> rows) {
        rows.stream()
                .sorted(Comparator.comparing(cells -> String.join("\n", cells).replace("`", "")))
                .forEach(this::row);
    }

    /** Escapes what Markdown would interpret in running text, such as a placeholder in angle brackets. */
    private static String escape(String content) {
        return MARKUP.matcher(content)
                .replaceAll(
                        match -> Matcher.quoteReplacement((match.group().length() == 1 ? "\\" : "") + match.group()));
    }

    /** Fails if the file differs. With {@code -Dtrestle.golden=write}, the file is written first. */
    public void verify() throws IOException {
        if (System.getProperty("trestle.golden", "").equals("write")) {
            Files.writeString(file, text);
        }
        assertEquals(
                text.toString(),
                Files.exists(file) ? Files.readString(file) : "",
                file + " is out of date; run this test with -Dtrestle.golden=write");
    }
}
