/** Finds, configures and supervises the call bridge's private Janus process. */
@NullMarked
package org.trestle.bridge.janus.process;

import org.jspecify.annotations.NullMarked;
