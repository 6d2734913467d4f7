using System.Linq.Expressions;

namespace Harper.Client;

/// <summary>The ways through a method that have been followed so far: a tree of its tests, with the place that each way has reached.</summary>
internal abstract class Ways
{
    public abstract IEnumerable<Way> Ends { get; }

    /// <summary>Puts something else in the place of some ways. Tests that then decide between two ways only become one test, with "and" and "or".</summary>
    public Ways Replace(Func<Way, bool> isMeant, Ways other)
    {
        if (this is not Fork fork) return isMeant((Way)this) ? other : this;
        var next = new Fork(fork.Test, fork.Yes.Replace(isMeant, other), fork.No.Replace(isMeant, other));
        return next.Ends.Distinct().ToList() switch
        {
            [var only] => only,
            [var one, var two] => new Fork(next.Choose(way => Expression.Constant(way == one))!, one, two),
            _ => next,
        };
    }

    /// <summary>The expression that has the value of whichever way is taken.</summary>
    /// <param name="value">Null: this way does not count.</param>
    public Expression? Choose(Func<Way, Expression?> value) => this is not Fork fork ? value((Way)this)
        : (fork.Yes.Choose(value), fork.No.Choose(value)) switch
        {
            (null, var no) => no,
            (var yes, null) => yes,
            var (yes, no) when yes != no && (yes is Placeholder || no is Placeholder) => new Placeholder(),
            var (yes, no) => Operands.Choice(fork.Test, yes, no),
        };
}

internal sealed class Fork(Expression test, Ways yes, Ways no) : Ways
{
    public Expression Test => test;

    public Ways Yes => yes;

    public Ways No => no;

    public override IEnumerable<Way> Ends => yes.Ends.Concat(no.Ends);
}

/// <summary>What the stack and the variables hold before an instruction.</summary>
internal sealed class Way(int offset, List<Expression> stack, Expression?[] variables) : Ways
{
    public int Offset { get; set; } = offset;

    public List<Expression> Stack => stack;

    public Expression?[] Variables => variables;

    public override IEnumerable<Way> Ends => [this];

    public Way CopyAt(int target) => new(target, [.. stack], [.. variables]);

    public void Push(Expression value) => stack.Add(value);

    public Expression Pop()
    {
        var top = stack[^1];
        stack.RemoveAt(stack.Count - 1);
        return top;
    }

    /// <summary>The top of the stack, or what the variable holds to which it points.</summary>
    public Expression PopValue() => ValueOf(Pop());

    public Expression ValueOf(Expression operand) => (operand is VariableAddress address ? variables[address.Index] : operand) is { } value and not Placeholder
        ? value : throw Operands.Refused("a value of the compiler's own");
}

/// <summary>Something on the stack that is no value of C#. No finished expression holds one.</summary>
internal class Placeholder : Expression
{
    public override ExpressionType NodeType => ExpressionType.Extension;

    public override Type Type => typeof(object);
}

internal sealed class VariableAddress(int index) : Placeholder
{
    public int Index => index;
}

/// <summary>The object in which the compiler keeps what inner lambdas use.</summary>
internal sealed class Closure : Placeholder
{
    public Dictionary<string, Expression> Fields { get; } = [];
}

/// <summary>An interpolated string, as far as it is put together.</summary>
internal sealed class Interpolation(string format, Expression[] values) : Placeholder
{
    public string Format => format;

    public Expression[] Values => values;
}
