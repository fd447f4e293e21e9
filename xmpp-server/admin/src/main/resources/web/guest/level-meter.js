// Measures the level of the microphone, also while it is muted.

const SAMPLE_MILLIS = 100;

/**
 * Reports the level, from 0 to 1, ten times a second until the signal aborts. It listens to a copy of the track, which is never sent.
 * @param {import('./local-media.js').LocalMedia} own
 * @param {AbortSignal} signal
 * @param {(level: number) => void} onLevel
 */
export function meterMicrophone(own, signal, onLevel) {
  const samples = new Float32Array(2048);
  /** It is created on first use, because that takes a second on some systems. @type {AudioContext | null} */
  let context = null;
  /** @type {{original: MediaStreamTrack, copy: MediaStreamTrack, source: AudioNode, analyser: AnalyserNode} | null} */
  let input = null;
  const disconnect = () => {
    input?.source.disconnect();
    input?.copy.stop();
    input = null;
  };
  const timer = setInterval(() => {
    const original = own.track('microphone');
    if (!original) return onLevel(0);
    if (!input) {
      context ??= new AudioContext();
      const copy = Object.assign(original.clone(), {enabled: true});
      const source = new MediaStreamAudioSourceNode(context, {mediaStream: new MediaStream([copy])});
      input = {original, copy, source, analyser: new AnalyserNode(context, {fftSize: samples.length})};
      source.connect(input.analyser);
    }
    if (context?.state === 'suspended') context.resume();
    input.analyser.getFloatTimeDomainData(samples);
    onLevel(Math.min(1, Math.sqrt(samples.reduce((sum, each) => sum + each * each, 0) / samples.length) * 4));
  }, SAMPLE_MILLIS);
  own.addEventListener('change', () => input?.original !== own.track('microphone') && disconnect(), {signal});
  signal.addEventListener('abort', () => {
    clearInterval(timer);
    disconnect();
    context?.close();
  });
}
