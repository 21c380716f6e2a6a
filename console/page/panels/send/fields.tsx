/** The controls of a form, made from the shape of a schema. */
import type { VNode } from "preact";
import { useId } from "preact/hooks";
import { Choice } from "../../controls.tsx";
import { choiceText, type Shape } from "../schema/shape.ts";
import { type Draft, type Problems, pointerOf } from "./draft.ts";

interface FieldProps {
  readonly shape: Shape;
  readonly draft: Draft;
  readonly problems: Problems;
  readonly onChange: (pointer: string, text: string) => void;
}

export function Fields(props: FieldProps): VNode {
  const { shape } = props;
  if (shape.kind !== "object") return <Field {...props} />;
  const children = shape.children.map((child) => (
    <Fields key={pointerOf(child.path)} {...props} shape={child} />
  ));
  if (shape.path.length === 0) return <>{children}</>;
  return (
    <fieldset class="form nested">
      <legend>
        {shape.path.at(-1)} {shape.isOptional && <span class="faint">optional</span>}
      </legend>
      {children}
    </fieldset>
  );
}

/** Returns the pointers at which the form shows a problem. */
export function pointersOf(shape: Shape): readonly string[] {
  return shape.kind === "object" ? shape.children.flatMap(pointersOf) : [pointerOf(shape.path)];
}

/** The numeric keypad of an iPhone has no minus sign. */
export function numberInputModeOf(range: string = ""): "decimal" | undefined {
  return !navigator.userAgent.includes("iPhone") || /^\d/.test(range) ? "decimal" : undefined;
}

function Field({ shape, draft, problems, onChange }: FieldProps): VNode {
  const id = useId();
  const { kind, path, unit, range, isOptional, description, choices, typeText } = shape;
  const pointer = pointerOf(path);
  const [name, value, problem] = [
    path.at(-1) ?? "value",
    draft.get(pointer) ?? "",
    problems.get(pointer),
  ];
  const isNumber = kind === "number" || kind === "integer";
  const hint = isOptional ? "optional" : kind === "other" ? `${typeText}, as JSON` : range;
  const options = choices.map((choice) => [choice, choiceText(choice)] as const);
  const isSegmented =
    kind === "choice" && options.reduce((sum, [, text]) => sum + text.length + 4, 0) <= 32;
  const common = {
    id,
    name: pointer,
    value,
    "aria-invalid": problem !== undefined,
    "aria-required": !isOptional,
    "aria-describedby": `${id}-hint ${id}-unit ${id}-problem`,
    onInput: ({ currentTarget }: { currentTarget: { value: string } }) => {
      onChange(pointer, currentTarget.value);
    },
  };
  const hasInput = isNumber || kind === "string";
  const unitLabel = (
    <span id={`${id}-unit`} class="faint unit">
      {unit}
    </span>
  );
  const control = (): VNode => {
    if (isSegmented) {
      const choose = (next: string) => onChange(pointer, isOptional && next === value ? "" : next);
      return <Choice label={name} options={options} value={value} onChange={choose} />;
    }
    if (kind === "choice") {
      return (
        <select class="box" {...common}>
          <option value="">{isOptional ? "(none)" : "Choose…"}</option>
          {options.map(([choice, text]) => (
            <option value={choice}>{text}</option>
          ))}
        </select>
      );
    }
    if (kind === "other") return <textarea class="box" rows={2} spellcheck={false} {...common} />;
    return (
      <span class="box row">
        <input
          type="text"
          inputMode={isNumber ? numberInputModeOf(range) : undefined}
          enterKeyHint="send"
          autocomplete="off"
          spellcheck={false}
          placeholder={isOptional ? range : undefined}
          {...common}
        />
        {unitLabel}
      </span>
    );
  };
  return (
    <div class={`entry ${isNumber ? "half" : ""} ${problem ? "invalid" : ""}`} title={description}>
      <div class="row entry-heading">
        {isSegmented ? (
          <span class="clip">{name}</span>
        ) : (
          <label class="clip" for={id}>
            {name}
          </label>
        )}
        {!hasInput && unit !== undefined && unitLabel}
        <span id={`${id}-hint`} class="faint push clip">
          {hint}
        </span>
      </div>
      {control()}
      <p id={`${id}-problem`} class="problem">
        {problem}
      </p>
    </div>
  );
}
