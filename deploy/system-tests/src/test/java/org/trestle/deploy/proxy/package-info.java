/** Tests of the example configurations for reverse proxies. */
@NullMarked
package org.trestle.deploy.proxy;

import org.jspecify.annotations.NullMarked;
