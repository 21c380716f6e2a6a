/** How many digits a card shows. */
import type { OverviewRow } from "../../../src/server/console/api.ts";
import { formatDecimals } from "../../../src/server/console/format.ts";

type Row = Pick<OverviewRow, "name" | "text" | "exactText" | "unit" | "isSetting">;

/** A controller may repeat a setting in its report. */
const settingName = /\b(?:set ?point|target)\b/i;
const counterUnit = /^(?:[kMG]?(?:Wh|VAh|varh)|[MG]J|m[³3]|ft[³3])$/i;
const counterOrCoordinateName = /\b(?:total|count|counter|lat|latitude|lon|lng|longitude)\b/i;
const priceUnit = /\p{Sc}|^(?:EUR|USD|GBP|CHF|AUD|CAD|NZD|DKK|NOK|SEK|PLN|CZK|ct)\b/u;
const priceName = /\b(?:price|tariff|cost)\b/i;
const gravityName = /\b(?:gravity|density|sg)\b/i;

/** A reading has at most two decimals, or three significant digits if that is more. */
export function valueTextOf({ name, text, exactText, unit, isSetting }: Row): string {
  if (exactText === undefined) return text;
  const value = Number(exactText);
  if (isSetting || settingName.test(name)) return isTextOf(value, text) ? text : exactText;
  if (counterUnit.test(unit ?? "") || counterOrCoordinateName.test(name)) return text;
  if (priceUnit.test(unit ?? "") || priceName.test(name)) return text;
  const isGravity = gravityName.test(`${name} ${unit ?? ""}`);
  if (isGravity && value > 0.9 && value < 1.3) return formatDecimals(value, 3);
  // A number without a unit may be a gravity under another name.
  const usual = isGravity || unit === undefined ? 3 : 2;
  const needed = value === 0 ? 0 : 2 - Math.floor(Math.log10(Math.abs(value)));
  const decimalsMax = Math.max(usual, needed);
  const decimals = /\.(\d+)$/.exec(text)?.[1]?.length ?? 0;
  return decimals > decimalsMax ? formatDecimals(value, decimalsMax) : text;
}

/** Also true if a 32-bit float stores that text as `value`, or arithmetic has changed only its last bits. */
function isTextOf(value: number, text: string): boolean {
  const shown = Number(text.replaceAll(",", ""));
  return shown === value || shown === Number(value.toPrecision(15)) || Math.fround(shown) === value;
}
