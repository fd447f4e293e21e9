package org.trestle.operations.options;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.runtime.query.StringRowJsonCodec;

/**
 * What a node tells the others about its configuration file.
 *
 * @param file the path of the file; empty if the node has none
 * @param problem why the file cannot be read now; empty if it can
 * @param pending the options whose value in the file differs from the one in use
 * @param shared the values in the file, or those in use if the file cannot be read
 */
record OptionReport(String file, String problem, List<String> pending, List<SharedOption> shared) {

    byte[] encode() {
        List<List<String>> rows = new ArrayList<>(List.of(List.of(file, problem), pending));
        shared.forEach(option ->
                rows.add(List.of(option.name(), option.digest(), option.source().name(), option.shown())));
        return StringRowJsonCodec.encode(rows);
    }

    static OptionReport decode(byte[] bytes) {
        List<List<String>> rows = StringRowJsonCodec.decode(bytes);
        return new OptionReport(
                rows.get(0).get(0),
                rows.get(0).get(1),
                rows.get(1),
                rows.stream()
                        .skip(2)
                        .map(row -> new SharedOption(
                                row.get(0), row.get(1), SharedOption.Source.valueOf(row.get(2)), row.get(3)))
                        .toList());
    }

    /** Returns the option, or nothing if the node is a witness or runs a release without it. */
    Stream<SharedOption> option(String name) {
        return shared.stream().filter(option -> option.name().equals(name));
    }
}
