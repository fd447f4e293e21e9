/** Tests of the configuration for Jitsi Meet. */
@NullMarked
package org.trestle.deploy.jitsi;

import org.jspecify.annotations.NullMarked;
