package org.trestle.auth.csv;

import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;
import org.apache.commons.io.input.ProxyReader;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TextDecoder;

/**
 * A parsed CSV file of users.
 *
 * @param headingRow the header, or null
 * @param heading the column names, reduced to lower-case letters; empty if the file has no header
 * @param rows the rows after the header
 */
public record CsvTable(@Nullable CsvRow headingRow, List<String> heading, List<CsvRow> rows) {
    /** The magic numbers of spreadsheet files: ZIP for .xlsx, .ods and .numbers, and OLE for .xls. */
    private static final List<byte[]> WORKBOOKS =
            List.of(new byte[] {'P', 'K', 3, 4}, new byte[] {(byte) 0xD0, (byte) 0xCF, 0x11, (byte) 0xE0});

    private static final String WORKBOOK =
            "this is a workbook (.xlsx, .ods, .xls), not a text; save it in the spreadsheet program as \"CSV UTF-8\"";

    private static final String NOT_UTF_8 = "not UTF-8; " + TextDecoder.ADVICE + " (Excel calls it \"CSV UTF-8\")";
    private static final String OTHER_SEPARATOR =
            "another separator than the first one in the file (remove any title above "
                    + "the table, or name the separator in a first line such as sep=;)";
    private static final String MALFORMED_QUOTE =
            " has a quote that is not closed, text after a closing quote (write \"\" for a quote inside), or "
                    + OTHER_SEPARATOR;

    private static final Pattern ANY_ADDRESS = Pattern.compile("[^\\s,;\"/<>@]+@[^\\s,;\"/<>@]+");
    private static final Pattern SEPARATOR = Pattern.compile("[,;\t]");

    /** Excel's line that names the separator. */
    private static final Pattern DECLARED_SEPARATOR = Pattern.compile("\"?sep=([^\"\r\n])");

    private static final Pattern QUOTED_TEXT_OR_SEPARATOR = Pattern.compile("\"[^\"]*+\"|([,;\t])");

    /**
     * The parser takes a no-break space for text, and passwords equate all spaces (RFC 8265 section 4.2). After Ã it is part of
     * a damaged à, which the import must notice.
     */
    private static final Pattern OTHER_SPACE = Pattern.compile("(?<!Ã)[\\p{Zs}&&[^ ]]");

    static final int MAX_FIELD_CHARS = 8192;

    /** A record may list all of a user's contacts. */
    static final int MAX_RECORD_CHARS = 256 << 10;

    /** The parser reads ahead by less than this. */
    private static final int READ_AHEAD_CHARS = 16 << 10;

    /** The heap that an import needs for a row and for a field. It includes their results, such as the lines of a preview. */
    private static final int ROW_BYTES = 512;

    private static final int FIELD_BYTES = 128;
    private static final int EMPTY_FIELD_BYTES = 8;
    private static final int HEAP_PERCENT = 25;

    /** The number of rows at the start of a file that are searched for a header. */
    static final int MAX_ROWS_ABOVE_HEADER = 20;

    public CsvTable {
        heading = List.copyOf(heading);
        rows = List.copyOf(rows);
    }

    static CsvTable below(List<CsvRow> rows, int headingIndex) {
        CsvRow heading = rows.get(headingIndex);
        return new CsvTable(heading, ColumnNames.of(heading), rows.subList(headingIndex + 1, rows.size()));
    }

    /**
     * Returns the non-empty rows of a file (RFC 4180), including any titles and headings.
     *
     * @throws IllegalArgumentException if the file cannot be divided into rows; the message quotes nothing from the file
     */
    public static List<CsvRow> parse(byte[] file) {
        return parse(file, Runtime.getRuntime().maxMemory() / 100 * HEAP_PERCENT);
    }

    static List<CsvRow> parse(byte[] file, long maxHeapBytes) {
        if (isWorkbook(file)) {
            throw new IllegalArgumentException(WORKBOOK);
        }
        String text = OTHER_SPACE.matcher(TextDecoder.decode(file)).replaceAll(" ");
        Matcher declared = DECLARED_SEPARATOR.matcher(text);
        if (declared.lookingAt()) {
            return rows(text, declared.group(1), maxHeapBytes).stream().skip(1).toList();
        }
        String separator = firstSeparator(text);
        List<CsvRow> rows = rows(text, separator, maxHeapBytes);
        rows.forEach(row -> requireSeparator(row, separator));
        return rows;
    }

    private static String firstSeparator(String text) {
        return QUOTED_TEXT_OR_SEPARATOR
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(",");
    }

    private static List<CsvRow> rows(String text, String separator, long maxHeapBytes) {
        CSVFormat format = CSVFormat.RFC4180
                .builder()
                .setDelimiter(separator)
                .setIgnoreSurroundingSpaces(true)
                .get();
        List<CsvRow> rows = new ArrayList<>();
        int line = 1;
        long heapBytes = 0;
        RecordLimitedReader input = new RecordLimitedReader(text);
        try (CSVParser parser = CSVParser.parse(input, format)) {
            for (CSVRecord record : parser) {
                input.recordChars = 0;
                long fieldBytes = 0;
                boolean isEmpty = true;
                for (String value : record.values()) {
                    fieldBytes += value.isEmpty() ? EMPTY_FIELD_BYTES : FIELD_BYTES;
                    isEmpty &= value.isEmpty();
                }
                if (!isEmpty) {
                    heapBytes += ROW_BYTES + fieldBytes;
                    if (heapBytes > maxHeapBytes) {
                        throw new IllegalArgumentException("the file has more lines and fields than the heap of this "
                                + "node allows; split it into files of less than " + line + " lines");
                    }
                    rows.add(row(line, record.toList()));
                }
                line = (int) parser.getCurrentLineNumber() + 1;
            }
        } catch (IOException | UncheckedIOException malformed) {
            if (input.isExceeded()) {
                throw new IllegalArgumentException(
                        "line " + line + " has more than " + MAX_RECORD_CHARS
                                + " characters, or a quote that is not closed",
                        malformed);
            }
            throw new IllegalArgumentException(
                    TextDecoder.isFullyDecoded(text) ? "line " + line + MALFORMED_QUOTE : "the file is " + NOT_UTF_8,
                    malformed);
        }
        return rows;
    }

    /** Ends a long record, because the parser holds all its fields before it returns any. */
    private static final class RecordLimitedReader extends ProxyReader {
        private int recordChars;

        RecordLimitedReader(String text) {
            super(Reader.of(text));
        }

        boolean isExceeded() {
            return recordChars > MAX_RECORD_CHARS + READ_AHEAD_CHARS;
        }

        @Override
        protected void afterRead(int chars) throws IOException {
            recordChars += Math.max(0, chars);
            if (isExceeded()) {
                throw new IOException("a record is too long");
            }
        }
    }

    private static CsvRow row(int line, List<String> values) {
        if (!values.stream().allMatch(TextDecoder::isFullyDecoded)) {
            return CsvRow.invalid(line, NOT_UTF_8);
        }
        if (values.stream().anyMatch(value -> value.length() > MAX_FIELD_CHARS)) {
            return CsvRow.invalid(line, "a field is longer than " + MAX_FIELD_CHARS + " characters");
        }
        List<String> fields = new ArrayList<>(values);
        while (!fields.isEmpty() && fields.getLast().isEmpty()) {
            fields.removeLast();
        }
        return new CsvRow(line, fields, values.size(), null);
    }

    /** Refuses a file whose first separator is not that of its table, because the parts of a field would become names and passwords. */
    private static void requireSeparator(CsvRow row, String separator) {
        boolean usesAnother = row.fields().stream()
                .filter(field -> SEPARATOR.matcher(field.replace(separator, "")).find())
                .anyMatch(field -> row.fields().size() == 1 || field.contains("@") || isJoinedHeading(field));
        if (usesAnother && row.fields().stream().noneMatch(CsvTable::isAddress)) {
            throw new IllegalArgumentException("line " + row.line() + " has " + OTHER_SEPARATOR);
        }
    }

    private static boolean isJoinedHeading(String field) {
        List<String> names =
                SEPARATOR.splitAsStream(field).map(ColumnNames::normalized).toList();
        return names.stream().anyMatch(ColumnNames.ADDRESS::contains)
                && names.stream().anyMatch(ColumnNames.PASSWORD::contains);
    }

    /** Parses a file as {@link #parse} does. A row is the header if it contains one of the {@code knownNames}. */
    public static CsvTable read(byte[] file, Set<String> knownNames) {
        List<CsvRow> rows = parse(file);
        for (int i = 0; i < Math.min(rows.size(), MAX_ROWS_ABOVE_HEADER); i++) {
            List<String> names = ColumnNames.of(rows.get(i));
            if (rows.get(i).fields().stream().anyMatch(CsvTable::isAddress)) {
                break;
            }
            if (names.stream().anyMatch(knownNames::contains)) {
                return below(rows, i);
            }
        }
        return new CsvTable(null, List.of(), rows);
    }

    private static boolean isWorkbook(byte[] file) {
        return WORKBOOKS.stream()
                .anyMatch(begin ->
                        file.length > begin.length && Arrays.equals(file, 0, begin.length, begin, 0, begin.length));
    }

    /** Returns whether a row repeats the heading, as in exports that were concatenated. */
    public boolean repeatsHeading(CsvRow row) {
        return headingRow != null && ColumnNames.isRepetition(row, headingRow);
    }

    /** Returns the columns in which a row has a value. */
    BitSet filledColumns() {
        BitSet filled = new BitSet();
        for (CsvRow row : rows) {
            for (int column = repeatsHeading(row) ? -1 : row.fields().size() - 1; column >= 0; column--) {
                if (!row.field(column).isEmpty()) {
                    filled.set(column);
                }
            }
        }
        return filled;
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

    /** Whether a field looks like user@domain. */
    public static boolean isAddress(String field) {
        return ANY_ADDRESS.matcher(field).matches();
    }
}
