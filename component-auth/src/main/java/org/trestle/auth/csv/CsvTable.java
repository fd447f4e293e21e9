package org.trestle.auth.csv;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * A parsed CSV file of users.
 *
 * @param heading the column names, reduced to lower-case letters; empty if the file has no header
 * @param rows the rows after the header
 */
public record CsvTable(List<String> heading, List<CsvRow> rows) {
    /** The magic numbers of spreadsheet files: ZIP for .xlsx, .ods and .numbers, and OLE for .xls. */
    private static final List<byte[]> WORKBOOKS =
            List.of(new byte[] {'P', 'K', 3, 4}, new byte[] {(byte) 0xD0, (byte) 0xCF, 0x11, (byte) 0xE0});

    private static final String WORKBOOK =
            "this is a workbook (.xlsx, .ods, .xls), not a text; save it in the spreadsheet program as \"CSV UTF-8\"";

    private static final char[] SEPARATORS = {',', ';', '\t'};
    private static final Pattern ANY_ADDRESS = Pattern.compile("[^\\s,;\"/<>@]+@[^\\s,;\"/<>@]+");
    private static final String SEPARATOR_IS = "sep=";

    /** The number of rows at the start of a file that are searched for a header. */
    static final int MAX_ROWS_ABOVE_HEADER = 20;

    static final int SAMPLE_ROWS = 200;

    public CsvTable {
        heading = List.copyOf(heading);
        rows = List.copyOf(rows);
    }

    /** Returns the non-empty rows of a file, including any titles and headings. */
    public static List<CsvRow> parse(byte[] file) {
        if (isWorkbook(file)) {
            return List.of(CsvRow.invalid(1, WORKBOOK));
        }
        String text = TextDecoder.decode(file);
        CsvParser records = new CsvParser(text, separator(text));
        List<CsvRow> rows = new ArrayList<>();
        for (CsvRow row = records.next(); row != null; row = records.next()) {
            rows.add(row);
        }
        if (!rows.isEmpty() && rows.get(0).field(0).startsWith(SEPARATOR_IS)) {
            rows.remove(0);
        }
        return rows;
    }

    /** Parses a file. A row is the header if it contains one name from each set in {@code requiredNames}. */
    public static CsvTable read(byte[] file, List<Set<String>> requiredNames) {
        List<CsvRow> rows = parse(file);
        for (int i = 0; i < Math.min(rows.size(), MAX_ROWS_ABOVE_HEADER); i++) {
            List<String> names = ColumnNames.of(rows.get(i));
            if (rows.get(i).fields().stream().anyMatch(CsvTable::isAddress)) {
                break;
            }
            if (requiredNames.stream().allMatch(aliases -> names.stream().anyMatch(aliases::contains))) {
                return new CsvTable(names, rows.subList(i + 1, rows.size()));
            }
        }
        return new CsvTable(List.of(), rows);
    }

    private static boolean isWorkbook(byte[] file) {
        return WORKBOOKS.stream()
                .anyMatch(begin ->
                        file.length > begin.length && Arrays.equals(file, 0, begin.length, begin, 0, begin.length));
    }

    /** Returns the first column whose name matches, or -1. */
    public int columnNamed(Predicate<String> name) {
        for (int column = 0; column < heading.size(); column++) {
            if (name.test(heading.get(column))) {
                return column;
            }
        }
        return -1;
    }

    /** Returns the first column with the most matching fields, or -1 if no field matches. */
    public int columnMatchingMost(Predicate<String> field) {
        int[] counts = new int[columns()];
        for (CsvRow row : rows.subList(0, Math.min(rows.size(), SAMPLE_ROWS))) {
            for (int column = 0; column < row.fields().size(); column++) {
                counts[column] += field.test(row.field(column)) ? 1 : 0;
            }
        }
        int best = -1;
        for (int column = 0; column < counts.length; column++) {
            best = counts[column] > (best < 0 ? 0 : counts[best]) ? column : best;
        }
        return best;
    }

    private int columns() {
        return rows.stream().mapToInt(row -> row.fields().size()).max().orElse(0);
    }

    /** Whether a field looks like user@domain. */
    public static boolean isAddress(String field) {
        return ANY_ADDRESS.matcher(field).matches();
    }

    /**
     * Detects the field separator. If the file starts with Excel's "sep=" line, that line names it. Otherwise each
     * candidate separator is tried on the first rows. The best candidate is the one that yields the most rows with
     * several fields, one of which is an address.
     */
    private static char separator(String text) {
        int offset = text.startsWith("\"") ? 1 : 0;
        if (text.startsWith(SEPARATOR_IS, offset) && text.length() > offset + SEPARATOR_IS.length()) {
            return text.charAt(offset + SEPARATOR_IS.length());
        }
        char best = SEPARATORS[0];
        int bestScore = -1;
        for (char separator : SEPARATORS) {
            CsvParser records = new CsvParser(text, separator);
            int score = 0;
            CsvRow row = records.next();
            for (int i = 0; row != null && i < SAMPLE_ROWS; i++, row = records.next()) {
                boolean address = row.fields().stream().anyMatch(CsvTable::isAddress);
                score += row.fields().size() < 2 ? 0 : address ? SAMPLE_ROWS : 1;
            }
            if (score > bestScore) {
                best = separator;
                bestScore = score;
            }
        }
        return best;
    }
}
