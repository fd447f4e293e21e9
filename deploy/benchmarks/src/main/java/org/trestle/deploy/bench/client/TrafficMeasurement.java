package org.trestle.deploy.bench.client;

import java.util.Locale;

/**
 * The result of one measurement period: the number of delivered messages, the CPU time used, and the latency until a
 * message reached its last recipient.
 */
public record TrafficMeasurement(long messages, CpuTimeSample cpu, double medianMillis, double p99Millis) {

    public double microsPerMessage() {
        return (double) cpu.serverMicros() / messages;
    }

    public double perSecond() {
        return messages / cpu.seconds();
    }

    /** Describes the rate and the use of the processors. */
    public String describe() {
        return String.format(Locale.ROOT, "%,.0f messages/s; %s", perSecond(), cpu.describe());
    }
}
