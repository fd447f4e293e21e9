package org.trestle.edge.protocol;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.trestle.edge.protocol.EdgeStatusReport.Activity;
import org.trestle.edge.protocol.EdgeStatusReport.RelayRefusals;
import org.trestle.edge.protocol.EdgeStatusReport.RelayState;

/** The encoding of an {@link EdgeStatusReport}. */
final class EdgeStatusReportCodec {
    private static final int MAX_ELEMENTS = 100;
    private static final int MAX_WARNING_LENGTH = 900;

    private EdgeStatusReportCodec() {}

    static void write(DataOutputStream out, EdgeStatusReport report) throws IOException {
        for (List<Activity> activities : List.of(report.arrivals(), report.unpublished(), report.tunnelRefusals())) {
            ControlMessageFieldCodec.list(out, activities, activity -> write(out, activity));
        }
        write(out, report.counters());
        RelayState relay = report.relay();
        out.writeBoolean(relay.running());
        write(out, relay.allocations());
        out.writeLong(relay.packetsToPeers());
        out.writeLong(relay.packetsToClients());
        ControlMessageFieldCodec.list(out, relay.keyEpochs(), out::writeInt);
        ControlMessageFieldCodec.list(out, relay.sightings(), sighting -> write(out, sighting));
        out.writeUTF(relay.certificateProblem());
        ControlMessageFieldCodec.list(out, relay.refusals(), refusals -> {
            write(out, refusals.activity());
            out.writeUTF(refusals.detail());
        });
        ControlMessageFieldCodec.list(out, report.log(), out::writeUTF);
        String warning = report.reloadWarning();
        out.writeUTF(warning.length() > MAX_WARNING_LENGTH ? warning.substring(0, MAX_WARNING_LENGTH) + "…" : warning);
    }

    static EdgeStatusReport read(DataInputStream in) throws IOException {
        return new EdgeStatusReport(
                activities(in),
                activities(in),
                activities(in),
                ControlMessageFieldCodec.map(in, MAX_ELEMENTS, in::readLong),
                new RelayState(
                        in.readBoolean(),
                        ControlMessageFieldCodec.map(in, MAX_ELEMENTS, in::readLong),
                        in.readLong(),
                        in.readLong(),
                        ControlMessageFieldCodec.list(in, MAX_ELEMENTS, in::readInt),
                        activities(in),
                        ControlMessageFieldCodec.text(in),
                        ControlMessageFieldCodec.list(
                                in,
                                MAX_ELEMENTS,
                                () -> new RelayRefusals(activity(in), ControlMessageFieldCodec.text(in)))),
                ControlMessageFieldCodec.list(
                        in, EdgeStatusReport.MAX_LOG_LINES, () -> ControlMessageFieldCodec.text(in)),
                ControlMessageFieldCodec.text(in));
    }

    private static void write(DataOutputStream out, Map<String, Long> counts) throws IOException {
        ControlMessageFieldCodec.list(out, counts.entrySet(), count -> {
            out.writeUTF(count.getKey());
            out.writeLong(count.getValue());
        });
    }

    private static void write(DataOutputStream out, Activity activity) throws IOException {
        out.writeUTF(activity.label());
        out.writeUTF(activity.address());
        out.writeLong(activity.count());
        out.writeLong(activity.ageMillis());
    }

    private static List<Activity> activities(DataInputStream in) throws IOException {
        return ControlMessageFieldCodec.list(in, MAX_ELEMENTS, () -> activity(in));
    }

    private static Activity activity(DataInputStream in) throws IOException {
        return new Activity(
                ControlMessageFieldCodec.text(in), ControlMessageFieldCodec.text(in), in.readLong(), in.readLong());
    }
}
