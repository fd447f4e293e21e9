package org.trestle.edge.protocol;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.trestle.edge.protocol.EdgeReport.Activity;
import org.trestle.edge.protocol.EdgeReport.RelayRefusals;
import org.trestle.edge.protocol.EdgeReport.RelayState;

/** The encoding of an {@link EdgeReport}. */
final class ReportFormat {
    private static final int MAX_ELEMENTS = 100;

    private ReportFormat() {}

    static void write(DataOutputStream out, EdgeReport report) throws IOException {
        for (List<Activity> activities : List.of(report.arrivals(), report.unpublished(), report.tunnelRefusals())) {
            WireFields.list(out, activities, activity -> write(out, activity));
        }
        write(out, report.counters());
        RelayState relay = report.relay();
        out.writeBoolean(relay.running());
        write(out, relay.allocations());
        out.writeLong(relay.packetsToPeers());
        out.writeLong(relay.packetsToClients());
        WireFields.list(out, relay.keyEpochs(), out::writeInt);
        WireFields.list(out, relay.sightings(), sighting -> write(out, sighting));
        out.writeUTF(relay.certificateProblem());
        WireFields.list(out, relay.refusals(), refusals -> {
            write(out, refusals.activity());
            out.writeUTF(refusals.detail());
        });
        WireFields.list(out, report.log(), out::writeUTF);
    }

    static EdgeReport read(DataInputStream in) throws IOException {
        return new EdgeReport(
                activities(in),
                activities(in),
                activities(in),
                WireFields.map(in, MAX_ELEMENTS, in::readLong),
                new RelayState(
                        in.readBoolean(),
                        WireFields.map(in, MAX_ELEMENTS, in::readLong),
                        in.readLong(),
                        in.readLong(),
                        WireFields.list(in, MAX_ELEMENTS, in::readInt),
                        activities(in),
                        WireFields.text(in),
                        WireFields.list(in, MAX_ELEMENTS, () -> new RelayRefusals(activity(in), WireFields.text(in)))),
                WireFields.list(in, EdgeReport.MAX_LOG_LINES, () -> WireFields.text(in)));
    }

    private static void write(DataOutputStream out, Map<String, Long> counts) throws IOException {
        WireFields.list(out, counts.entrySet(), count -> {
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
        return WireFields.list(in, MAX_ELEMENTS, () -> activity(in));
    }

    private static Activity activity(DataInputStream in) throws IOException {
        return new Activity(WireFields.text(in), WireFields.text(in), in.readLong(), in.readLong());
    }
}
