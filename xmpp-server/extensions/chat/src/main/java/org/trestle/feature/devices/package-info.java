/** Lists the devices of an account and logs them out, for its user through ad-hoc commands (XEP-0050) and for operators. */
@NullMarked
package org.trestle.feature.devices;

import org.jspecify.annotations.NullMarked;
