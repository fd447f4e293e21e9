package org.trestle.feature.calls.quality;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The sum of the reports of one participant in one call. The participant's browser is the only source of these values.
 *
 * @param updated the time of the latest report
 * @param media the latest report of media over a known transport; null if there was none
 * @param latest the values of the latest report
 * @param total the sums over all reports
 */
public record ParticipantQuality(
        Participant participant,
        Instant updated,
        String mode,
        @Nullable Media media,
        Totals latest,
        Totals total) {
    /** The packet loss from which speech is audibly degraded. */
    public static final double POOR_LOSS_PERCENT = 5;

    /** The round-trip time from which participants interrupt each other. */
    static final double POOR_ROUND_TRIP_MILLIS = 500;

    /** The number of failed connections from which a participant's call is poor, whatever was measured between them. */
    static final int POOR_FAILURES = 3;

    /** How a call went for a participant, from best to worst. */
    public enum Rating {
        /** The participant has received no media and has seen no failure, as when it is alone. */
        UNKNOWN,
        GOOD,
        POOR,
        FAILED;

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * The sender of the reports, as the node knows it.
     *
     * @param call the ID of the call
     * @param space the ID of the call's space
     * @param address the IP address from which the participant is connected
     */
    public record Participant(
            String call, String space, Instant callStarted, String account, String name, String address) {}

    /** @param relay the host and port of the TURN server; empty if there is none */
    public record Media(Instant at, MediaTransport transport, String relay) {}

    /** The mean of a value that not every report contains. */
    public record Mean(double sum, int samples) {
        static Mean of(@Nullable Double value) {
            return value == null ? new Mean(0, 0) : new Mean(value, 1);
        }

        Mean plus(Mean other) {
            return new Mean(sum + other.sum, samples + other.samples);
        }

        /** Returns null if there are no samples. */
        public @Nullable Double value() {
            return samples == 0 ? null : sum / samples;
        }

        public boolean reaches(double threshold) {
            return samples > 0 && sum / samples >= threshold;
        }
    }

    /** The measurements of one or more reports. */
    public record Totals(Mean lossPercent, Mean roundTripMillis, long received, long failures, long reconnects) {
        public Totals plus(Totals other) {
            return new Totals(
                    lossPercent.plus(other.lossPercent),
                    roundTripMillis.plus(other.roundTripMillis),
                    received + other.received,
                    failures + other.failures,
                    reconnects + other.reconnects);
        }

        public Rating rating() {
            if (received == 0) {
                return failures > 0 ? Rating.FAILED : Rating.UNKNOWN;
            }
            return failures >= POOR_FAILURES
                            || lossPercent.reaches(POOR_LOSS_PERCENT)
                            || roundTripMillis.reaches(POOR_ROUND_TRIP_MILLIS)
                    ? Rating.POOR
                    : Rating.GOOD;
        }
    }

    public static ParticipantQuality of(Participant participant, QualityReport report, Instant now) {
        Totals values = new Totals(
                Mean.of(report.lossPercent()),
                Mean.of(report.roundTripMillis()),
                report.received(),
                report.failures(),
                report.reconnects());
        Media media = report.hasMedia() && report.transport() != MediaTransport.NONE
                ? new Media(now, report.transport(), report.relay())
                : null;
        return new ParticipantQuality(participant, now, report.mode(), media, values, values);
    }

    /**
     * Returns the latest values while they say something about a present participant, and otherwise all. A browser reports each
     * failure at once, so repeated failures show only in the sum.
     */
    public Totals representative(boolean present) {
        boolean hidesFailures = latest.rating() == Rating.GOOD && total.failures() >= POOR_FAILURES;
        return present && latest.rating() != Rating.UNKNOWN && !hidesFailures ? latest : total;
    }

    /** Adds the later reports of the same participant. */
    ParticipantQuality followedBy(ParticipantQuality later) {
        return new ParticipantQuality(
                later.participant,
                later.updated,
                later.mode.isEmpty() ? mode : later.mode,
                later.media == null ? media : later.media,
                later.latest,
                total.plus(later.total));
    }

    /** Returns the call and the account, which identify this record. */
    List<String> key() {
        return List.of(participant.call(), participant.account());
    }

    void write(DataOutputStream out) throws IOException {
        out.writeUTF(participant.call());
        out.writeUTF(participant.space());
        out.writeLong(participant.callStarted().toEpochMilli());
        out.writeUTF(participant.account());
        out.writeUTF(participant.name());
        out.writeUTF(participant.address());
        out.writeLong(updated.toEpochMilli());
        out.writeUTF(mode);
        out.writeBoolean(media != null);
        if (media != null) {
            out.writeLong(media.at().toEpochMilli());
            out.writeUTF(media.transport().name());
            out.writeUTF(media.relay());
        }
        for (Totals totals : List.of(latest, total)) {
            for (Mean mean : List.of(totals.lossPercent(), totals.roundTripMillis())) {
                out.writeDouble(mean.sum());
                out.writeInt(mean.samples());
            }
            out.writeLong(totals.received());
            out.writeLong(totals.failures());
            out.writeLong(totals.reconnects());
        }
    }

    static ParticipantQuality read(DataInputStream in) throws IOException {
        return new ParticipantQuality(
                new Participant(in.readUTF(), in.readUTF(), readInstant(in), in.readUTF(), in.readUTF(), in.readUTF()),
                readInstant(in),
                in.readUTF(),
                in.readBoolean()
                        ? new Media(readInstant(in), MediaTransport.valueOf(in.readUTF()), in.readUTF())
                        : null,
                readTotals(in),
                readTotals(in));
    }

    private static Instant readInstant(DataInputStream in) throws IOException {
        return Instant.ofEpochMilli(in.readLong());
    }

    private static Totals readTotals(DataInputStream in) throws IOException {
        return new Totals(
                new Mean(in.readDouble(), in.readInt()),
                new Mean(in.readDouble(), in.readInt()),
                in.readLong(),
                in.readLong(),
                in.readLong());
    }
}
