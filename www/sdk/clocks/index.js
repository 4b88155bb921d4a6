// The only code that knows how test runners fake clocks. It imports nothing, because the bundles run it before all
// other code.
export { areTimersFake, isDateOff, realDateClass, unfaked } from './fakes.js'
