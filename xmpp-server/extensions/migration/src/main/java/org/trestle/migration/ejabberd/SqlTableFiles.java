package org.trestle.migration.ejabberd;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.trestle.migration.source.ByteScanner;
import org.trestle.migration.source.DamagedInputException;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.InputFiles;
import org.trestle.migration.source.LuaOrErlangValue;
import org.trestle.migration.source.RecordLimitedInput;
import org.trestle.protocol.json.Json;
import org.trestle.runtime.shell.ConsoleException;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.exc.StreamReadException;

/** Reads tables from files named {@code TABLE.json}, which hold one JSON object per row, with or without an enclosing array. */
final class SqlTableFiles {
    static final String SUFFIX = ".json";

    private static final int MAX_COLUMNS = 1000;

    /** Receives a row, whose columns are the named fields of the term. */
    interface RowHandler {
        void accept(LuaOrErlangValue row) throws ConsoleException;
    }

    private final InputFiles files;
    private final String directory;
    private final List<String> entries;
    private final Set<String> unread;

    SqlTableFiles(InputFiles files, String directory, List<String> entries) {
        this.files = files;
        this.directory = directory;
        this.entries = entries;
        this.unread = new TreeSet<>(entries);
    }

    /** Returns the names of the files in the directory that have not been read with {@link #read}. */
    Set<String> unread() {
        return unread;
    }

    /** Passes each row of a table to the handler. Does nothing if the table has no file. */
    void read(String table, ImportSink sink, RowHandler handler) throws IOException, ConsoleException {
        if (!entries.contains(table + SUFFIX)) {
            return;
        }
        unread.remove(table + SUFFIX);
        String name = directory + "/" + table + SUFFIX;
        RecordLimitedInput in = new RecordLimitedInput(files.open(name), ByteScanner.MAX_RECORD_BYTES);
        try (in;
                JsonParser json = Json.parser(in)) {
            if (json.nextToken() == null) {
                // sqlite3 writes nothing for a table without rows, but neither does a command that has failed.
                sink.leftOut("empty files", table + SUFFIX);
            }
            for (JsonToken token = json.currentToken(); token != null; token = json.nextToken()) {
                in.startRecord();
                if (token == JsonToken.START_OBJECT) {
                    LuaOrErlangValue row = row(json, in);
                    row.leaveOut("created_at");
                    sink.consume(
                            "the table " + table,
                            () -> name + ", line " + json.currentLocation().getLineNr(),
                            row,
                            () -> handler.accept(row));
                } else if (token.isScalarValue()) {
                    throw new StreamReadException(json, "a row must be a JSON object");
                }
            }
        } catch (JacksonIOException unreadable) {
            throw unreadable.getCause();
        } catch (JacksonException invalid) {
            TokenStreamLocation at = Objects.requireNonNullElse(invalid.getLocation(), TokenStreamLocation.NA);
            throw new DamagedInputException(name, at.getLineNr(), at.getColumnNr(), invalid.getOriginalMessage());
        }
    }

    private static LuaOrErlangValue row(JsonParser json, RecordLimitedInput in) {
        try {
            return row(json);
        } catch (JacksonException failure) {
            throw in.isExceeded() ? new StreamReadException(json, "a record is larger than 16 MiB") : failure;
        }
    }

    private static LuaOrErlangValue row(JsonParser json) {
        Map<String, LuaOrErlangValue> columns = new HashMap<>();
        for (String column = json.nextName(); column != null; column = json.nextName()) {
            if (columns.size() == MAX_COLUMNS) {
                throw new StreamReadException(json, "a row has more than " + MAX_COLUMNS + " columns");
            }
            JsonToken value = json.nextToken();
            if (!value.isScalarValue()) {
                // No column of ejabberd has this form. The placeholder makes the column appear in the report.
                columns.put(column, LuaOrErlangValue.of(List.of(LuaOrErlangValue.of(json.getString()))));
            } else if (value != JsonToken.VALUE_NULL) {
                columns.put(column, LuaOrErlangValue.of(json.getString()));
            }
            json.skipChildren();
        }
        return LuaOrErlangValue.of(List.of(), columns);
    }
}
