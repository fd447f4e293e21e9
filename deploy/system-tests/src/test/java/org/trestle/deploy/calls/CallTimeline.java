package org.trestle.deploy.calls;

import java.util.ArrayList;
import java.util.List;
import org.trestle.deploy.bench.SvgImage;
import org.trestle.deploy.calls.CallRecord.Kill;
import org.trestle.deploy.calls.CallRecord.MediaSample;

/**
 * Draws a call while each node is killed. Each bar shows the bytes that a guest received in 100 ms, capped at twice the
 * usual amount.
 */
record CallTimeline(CallRecord record) {
    private static final int BEFORE_MILLIS = 1000;
    private static final int AFTER_MILLIS = 5000;
    private static final int LEFT = 56;
    private static final int WIDTH = 560;
    private static final int BAR = 8;
    private static final int TOP = 30;
    private static final int PART = 100;
    private static final int LANE = 34;
    private static final int HIGHEST = 26;
    private static final int SIZE = 11;
    private static final int RESUMED = 4;
    private static final int RELAY = 2;

    SvgImage draw(List<Kill> kills) {
        List<SvgImage.Shape> shapes = new ArrayList<>();
        shapes.add(new SvgImage.Bar(LEFT, 12, 3, 12, RESUMED));
        shapes.add(label(LEFT + 8, 22, "the session resumes on another node"));
        shapes.add(new SvgImage.Bar(LEFT + 280, 12, 3, 12, RELAY));
        shapes.add(label(LEFT + 288, 22, "the media switches to another relay"));
        int top = TOP;
        for (Kill kill : kills) {
            shapes.add(label(x(0) + 8, top + 14, "kill -9 " + kill.node()));
            shapes.add(new SvgImage.Stroke(x(0), top + 4, PART - 12));
            int lane = top + 18;
            for (String guest : record.guests()) {
                lane(shapes, kill, guest, lane);
                lane += LANE;
            }
            top += PART;
        }
        for (int at = -BEFORE_MILLIS; at <= AFTER_MILLIS; at += 1000) {
            shapes.add(label(x(at) - 8, top + 12, at + (at == AFTER_MILLIS ? " ms" : "")));
        }
        return new SvgImage(
                "Audio and video of two guests in a call while nodes are killed", LEFT + WIDTH + 44, top + 22, shapes);
    }

    private void lane(List<SvgImage.Shape> shapes, Kill kill, String guest, int top) {
        int bottom = top + LANE;
        shapes.add(label(12, bottom - 4, guest));
        List<MediaSample> samples = record.samples(kill, guest);
        long[] sorted = samples.stream()
                .mapToLong(MediaSample::bytes)
                .filter(bytes -> bytes > 0)
                .sorted()
                .toArray();
        long max = sorted.length == 0 ? 1 : 2 * sorted[sorted.length / 2];
        for (MediaSample each : samples) {
            long at = each.at() - kill.at();
            int height = Math.toIntExact(HIGHEST * Math.min(max, each.bytes()) / max);
            if (at > -BEFORE_MILLIS && at <= AFTER_MILLIS && height > 0) {
                shapes.add(new SvgImage.Bar(x(at) - BAR, bottom - height, BAR, height, 1));
            }
        }
        mark(shapes, record.resumed(kill, guest), bottom, RESUMED);
        mark(shapes, record.rerouted(kill, guest), bottom, RELAY);
    }

    private static void mark(List<SvgImage.Shape> shapes, long at, int bottom, int color) {
        if (at >= 0 && at <= AFTER_MILLIS) {
            shapes.add(new SvgImage.Bar(x(at), bottom - HIGHEST - 3, 3, HIGHEST + 3, color));
        }
    }

    private static SvgImage.Text label(int x, int baseline, String text) {
        return new SvgImage.Text(x, baseline, SIZE, false, false, text);
    }

    private static int x(long millis) {
        return LEFT + Math.toIntExact((millis + BEFORE_MILLIS) * WIDTH / (BEFORE_MILLIS + AFTER_MILLIS));
    }
}
