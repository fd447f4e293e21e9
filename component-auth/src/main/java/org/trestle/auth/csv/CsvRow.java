package org.trestle.auth.csv;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One CSV record.
 *
 * @param line the line on which it starts, counted from 1
 * @param fields the fields without trailing empty ones; empty if there is an error
 * @param width the number of fields, including trailing empty ones
 * @param error why it cannot be parsed, or null
 */
public record CsvRow(
        int line, List<String> fields, int width, @Nullable String error) {

    static CsvRow invalid(int line, String error) {
        return new CsvRow(line, List.of(), 0, error);
    }

    /** Returns the field in a column, or an empty string if there is none. */
    public String field(int column) {
        return column >= 0 && column < fields.size() ? fields.get(column) : "";
    }

    /** Describes the row without its fields, which may contain passwords. */
    @Override
    public String toString() {
        return "Row[" + line + "]";
    }
}
